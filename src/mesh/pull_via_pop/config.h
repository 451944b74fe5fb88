// The settings of --pull-via-pop.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "pull_via_pop/users.h"

namespace gantry::pull_via_pop {

struct Settings {
  // The POP invisible time. A queue without pulls or commits for two thirds of it gives up its messages.
  std::int64_t invisible_ms = 30'000;
  std::int64_t concurrency = 0;  // If positive, replaces ClientProfile::concurrency().
  bool is_orderly = false;       // Also for consumers that do not lock their queues.
};

struct Config {
  std::set<std::string, std::less<>> groups;  // As the brokers name them.
  // Their mode follows `gantry group switch`. Until the first switch, those that are also in `groups` are converted.
  std::set<std::string, std::less<>> switchable_groups;
  std::set<std::string, std::less<>> orderly_groups;  // Those of the above that always get orderly POP.
  Settings settings;
  Users users;

  bool has_groups() const { return !groups.empty() || !switchable_groups.empty(); }
};

}  // namespace gantry::pull_via_pop
