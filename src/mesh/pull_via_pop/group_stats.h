// What the metrics and the dashboard show of one converted group in this proxy.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace gantry::pull_via_pop {

struct GroupStats {
  std::string name;
  std::uint64_t consumers = 0;
  std::uint64_t held_messages = 0;             // Popped, and neither acknowledged nor released yet.
  std::optional<std::int64_t> oldest_held_ms;  // Since its POP. Empty if none is held.
  std::uint64_t paused_queues = 0;             // Counted for each consumer that holds too many of their messages.

  // Since the proxy started.
  std::uint64_t popped = 0, redeliveries = 0, renewals = 0, releases = 0, refused_consumers = 0;
  std::uint64_t skipped = 0;  // Replayed by a failover, and not delivered again.
  std::uint64_t widened_windows = 0;
  std::string last_refusal;
  std::vector<std::string> warnings;
  std::set<std::string> objections;  // The reasons for which connected consumers are not converted.
};

}  // namespace gantry::pull_via_pop
