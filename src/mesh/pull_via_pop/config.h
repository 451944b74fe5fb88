// The settings of --pull-via-pop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "pull_via_pop/users.h"

namespace gantry::pull_via_pop {

struct Settings {
  // The POP invisible time. A queue without pulls or commits for two thirds of it gives up its messages.
  std::int64_t invisible_ms = 30'000;
  std::int64_t concurrency = 0;                             // If positive, replaces ClientProfile::concurrency().
  bool is_orderly = false;                                  // Also for consumers that do not lock their queues.
  std::size_t response_bytes_max = std::size_t{256} << 20;  // No POP asks for more than could fit.
};

struct Config {
  std::set<std::string, std::less<>> groups;  // As the brokers name them.
  // Their mode follows `gantry group switch`. Until the first switch, those that are also in `groups` are converted.
  std::set<std::string, std::less<>> switchable_groups;
  std::set<std::string, std::less<>> orderly_groups;  // Those of the above that always get orderly POP.
  Settings settings;
  Users users;
  std::string users_file;

  bool lists(std::string_view group) const { return groups.contains(group) || switchable_groups.contains(group); }
  bool has_groups() const { return !groups.empty() || !switchable_groups.empty(); }
};

}  // namespace gantry::pull_via_pop
