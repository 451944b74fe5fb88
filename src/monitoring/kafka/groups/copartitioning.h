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

// Whether the assignor certainly divides each topic by itself: it is the range assignor, or it has left an imbalance
// that another would have evened out, as kafka-go's round robin does. An even assignment proves nothing.
bool balances_each_topic(const GroupDescription& group);

// Numbers the assigned topics of a stable group. Only such an assignor keeps topics together, and only those that the
// same members subscribe to. `did_before` says that an earlier assignment has shown it to be one.
TaskGroups task_groups_by_assignment(const GroupDescription& group, bool did_before = false);

// The members of one subscription, such as a Spring listener, that have a partition.
struct Listener {
  std::set<std::string> topics{};
  std::int32_t members = 0;
};

// Brokers do not report subscriptions, so this finds the sets of members that share no topic. It returns one listener if
// an assignor could have produced the assignment from a single subscription, and none during a rebalance.
std::vector<Listener> listeners_by_assignment(const GroupDescription& group);

}  // namespace gantry::kafka
