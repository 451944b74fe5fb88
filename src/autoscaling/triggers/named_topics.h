// Finds the topics that a group consumes and no trigger counts. A group's topics can be divided among the triggers of
// one workload or of several, so this remembers which were counted lately. Pure.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "triggers/source.h"

namespace gantry::triggers {

inline constexpr std::chrono::seconds kUnnamedTopicMaxAge{25};  // Of its reading, which no poll waits for.

class NamedTopics {
 public:
  using Topics = std::set<std::string>;
  using TimePoint = std::chrono::steady_clock::time_point;

  struct Reader {
    const TriggerInfo& info;
    const std::optional<std::string>& object_namespace;
    bool is_observed = false;  // It scales nothing, so its topics do not count as named.
  };

  static constexpr std::chrono::minutes kKeptFor{5};
  static constexpr std::size_t kUnnamedMax = 64;  // Further topics are left to the daily visit.

  // Takes the reading of a trigger. Returns those of `consumed` that no trigger of its namespace counts.
  Topics unnamed(const Reader& reader, const Topics& counted, Topics consumed, TimePoint now);

 private:
  std::map<std::string, TimePoint> counted_at_;  // By namespace, cluster, group and topic.
};

// For unnamed topics that need a consumer; does nothing without any. They never size a workload, because another one in
// the same group may consume them. `detail` is added to the reason.
void keep_replica_for(const NamedTopics::Topics& unnamed, const TriggerInfo& info, TriggerRead& read,
                      std::string_view detail = "");

}  // namespace gantry::triggers
