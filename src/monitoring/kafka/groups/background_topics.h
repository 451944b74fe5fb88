// Finds the topics of a group whose records are no work that more replicas should speed up. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "kafka/groups/group_lag.h"

namespace gantry::kafka {

// Whether `topic` is named as a retry or dead-letter topic of one of `topics`, such as orders-retry-1 or orders.DLT.
bool is_retry_topic(std::string_view topic, const std::set<std::string>& topics);

// The retry and dead-letter topics, whose records wait on purpose. In a Streams application also the tables: compacted
// inputs that share their tasks with a stream. The result never has all of the group's input topics.
std::set<std::string> find_background_topics(const GroupLag& group);

// The `named` topics, or else the detected ones. A list that would leave nothing to scale on is ignored.
std::set<std::string> background_topics_of(const GroupLag& group, const std::optional<std::set<std::string>>& named);

struct MemberCount {
  std::int64_t all = 0;
  std::int64_t idle = 0;  // of these: without an assignment
};

// The members, without those that only read `background` topics: a pod runs such listeners beside its main consumer.
// Empty if the members are unknown, or a rebalance hides which is which.
std::optional<MemberCount> count_main_members(const GroupLag& group, const std::set<std::string>& background);

}  // namespace gantry::kafka
