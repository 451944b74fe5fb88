// The Prometheus series of a Kafka cluster, under the names and labels of kafka_exporter. Pure.
#pragma once

#include <vector>

#include "kafka/groups/group_status.h"
#include "prometheus/text_writer.h"

namespace gantry::exporter {

struct KafkaSnapshot {
  kafka::ClusterMetadata metadata;
  kafka::Offsets log_starts;
  kafka::Offsets log_ends;
  std::vector<kafka::GroupLag> groups;
  std::size_t groups_unread = 0;                         // failed, not listed by their broker, or beyond the limit
  std::map<std::string, kafka::GroupStatus> statuses{};  // of the groups whose status is known
  std::string unread_cause{};                            // of the first group that is counted in `groups_unread`
};

// For each broker that leads a partition: whether it responded to the requests for log offsets.
std::map<std::int32_t, bool> responding_brokers(const KafkaSnapshot& snapshot);

// An unknown value has no sample, and neither has a sum that would include it.
void write_kafka_series(const KafkaSnapshot& snapshot, prometheus::TextWriter& writer);

// The optional series: each partition's lag in seconds, and the member that it is assigned to.
void write_kafka_partition_details(const KafkaSnapshot& snapshot, prometheus::TextWriter& writer);

}  // namespace gantry::exporter
