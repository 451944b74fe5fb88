// The settings of --pull-via-pop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "pull_via_pop/users.h"
#include "queueing/mode_record.h"

namespace gantry::pull_via_pop {

struct Settings {
  // The POP invisible time. A queue without pulls or commits for two thirds of it gives up its messages.
  std::int64_t invisible_ms = 30'000;
  std::int64_t concurrency = 0;                             // If positive, replaces ClientProfile::concurrency().
  bool is_orderly = false;                                  // Also for consumers that do not lock their queues.
  std::size_t response_bytes_max = std::size_t{256} << 20;  // No POP asks for more than could fit.
};

struct Config {
  // Those to convert if they have no mode yet (queueing/mode_record.h), as the brokers name them.
  std::set<std::string, std::less<>> groups;
  std::set<std::string, std::less<>> orderly_groups, unordered_groups;  // Unless the brokers have an order for them.
  Settings settings;
  Users users;
  std::string users_file;

  queueing::DeclaredOrder order_of(std::string_view group) const {
    if (orderly_groups.contains(group)) return queueing::DeclaredOrder::ordered;
    return unordered_groups.contains(group) ? queueing::DeclaredOrder::unordered : queueing::DeclaredOrder::unset;
  }
};

}  // namespace gantry::pull_via_pop
