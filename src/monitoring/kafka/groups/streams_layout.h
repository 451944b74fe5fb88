// What the assignments of a Kafka Streams application on the classic protocol say about its tasks. Pure.
//
// The group's leader attaches each member's tasks to its assignment, and the coordinator returns those bytes to whoever
// describes the group. KIP-1071 groups have no such bytes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

struct StreamsLayout {
  std::map<std::string, std::int32_t> subtopology_of;  // by source topic; empty: unknown
  // Set while tasks wait to move to members that are loading their state. Unix time.
  std::optional<std::int64_t> probing_rebalance_at_ms;
};

// `assignments` has each member's ConsumerProtocolAssignment. Empty if one is not from Streams or has a newer format.
std::optional<StreamsLayout> parse_streams_layout(std::span<const std::string> assignments);

// The stream threads of one instance. Empty unless there are members, and all are stream threads.
std::optional<std::int32_t> stream_threads_of(std::span<const GroupMember> members);

// Whether Kafka Streams would give this name to a repartition or foreign-key join topic of the application.
bool is_repartition_topic(std::string_view topic, std::string_view application_id);

// Whether the cluster has a changelog or repartition topic of the application.
bool has_internal_topics(const std::string& application_id, const ClusterMetadata& metadata);

// The application's changelog topics, which only one with state has.
std::vector<std::string> changelog_topics(const std::string& application_id, const ClusterMetadata& metadata);

}  // namespace gantry::kafka
