// What a reader must remember of a group between readings.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "backlog/drained_brokers.h"
#include "backlog/group_profile.h"
#include "backlog/unlisted_members.h"

namespace gantry::lag {

// While a group's consumers restart, nothing else shows that they POP or broadcast.
class RecentModes {
 public:
  // Remembers the mode in `profile`, or else adds the remembered one to it.
  void update(const std::string& topic, const std::string& group, GroupProfile& profile, std::int64_t now_ms);

 private:
  struct Mode {
    bool broadcasting = false;  // Otherwise POP.
    std::int64_t until_ms = 0;
  };

  std::map<std::pair<std::string, std::string>, Mode> modes_;  // By topic and group.
};

struct GroupMemory {
  RecentModes modes;
  UnlistedMembers unlisted;
  DrainedBrokers drained;
};

}  // namespace gantry::lag
