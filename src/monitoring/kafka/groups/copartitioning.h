// Finds the topics whose equal partition numbers stay with one member at every size of a consumer group. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

// A number for each topic. One member gets partition N of all topics that have the same number.
using TaskGroups = std::map<std::string, std::int32_t>;

// Numbers the assigned topics of a stable group. Only the range assignor keeps topics together, and only those that the
// same members subscribe to. Another assignor can produce the same assignment at one size, so that alone proves nothing.
TaskGroups task_groups_by_assignment(const GroupDescription& group);

// The members of one subscription, such as a Spring listener, that have a partition.
struct Listener {
  std::set<std::string> topics{};
  std::int32_t members = 0;
};

// Brokers do not report subscriptions, so this finds the sets of members that share no topic. It returns one listener if
// an assignor could have produced the assignment from a single subscription, and none during a rebalance.
std::vector<Listener> listeners_by_assignment(const GroupDescription& group);

}  // namespace gantry::kafka
