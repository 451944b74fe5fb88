// Divides a group's readings by the members that consume them. Pure.
//
// Spring runs each listener's consumers in every pod, all in one group. Their records cost different amounts and no
// listener can take over another's, so each is sized as a group of its own.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "triggers/flow_sampler.h"

namespace gantry::triggers {

class ListenerSplit {
 public:
  struct Part {
    std::string name;  // its first topic
    std::int32_t consumers_per_replica = 1;
    FlowSampler::Readings readings{};  // They count only this listener's members.
  };

  // Empty if one set of members reads all topics. `replicas` is the workload's size, where it is known.
  std::vector<Part> split(const FlowSampler::Readings& readings, std::int32_t consumers_per_replica,
                          std::optional<std::int32_t> replicas);

 private:
  // By topic, as the last stable assignment showed.
  std::map<std::string, lag::LagReading::Listener> listeners_;
  std::map<std::string, std::int32_t> per_replica_;
};

}  // namespace gantry::triggers
