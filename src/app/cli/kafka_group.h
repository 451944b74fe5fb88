// How `lag` and `doctor` select a Kafka group's topics, and how `lag` follows the group.
#pragma once

#include "cli/kafka_connection.h"
#include "exporter/list/group_list.h"
#include "kafka/groups/group_status.h"

namespace gantry::cli {

// Call after adding --topic.
void add_topic_pattern_option(CLI::App& command, const KafkaOptions& cluster, std::string& pattern);

// A query without a group. `topics` is a comma-separated list. It and `pattern` may be empty. Errors: invalid_argument.
Result<kafka::LagQuery> kafka_topics_query(const std::string& topics, const std::string& pattern);

// The same for one group.
Result<kafka::LagQuery> kafka_group_query(const std::string& group, const std::string& topics,
                                          const std::string& pattern);

struct WatchedGroup {
  kafka::GroupLag lag;  // the last reading
  std::optional<kafka::GroupStatus> status;
  exporter::LagTrend trend{};  // Empty if the status was known too early for the commits to show a rate.
};

// Reads the group until its status is known, for about `window` at most. With a window of zero it reads once.
Result<WatchedGroup> watch_kafka_group(kafka::LagReader& reader, const kafka::LagQuery& query,
                                       std::chrono::microseconds window);

}  // namespace gantry::cli
