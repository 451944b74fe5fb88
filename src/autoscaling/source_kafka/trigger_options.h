// The options of a Kafka trigger, with the names and defaults of KEDA's. Pure.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "http/url.h"
#include "kafka/reader/lag_reader.h"
#include "source_kafka/connection_options.h"

namespace gantry::source_kafka {

struct PartitionRange {
  std::int32_t first = 0;
  std::int32_t last = 0;
};

struct TriggerOptions {
  ConnectionOptions connection;
  kafka::LagQuery query;
  std::vector<PartitionRange> partition_limitation;        // empty: all partitions
  std::optional<std::set<std::string>> background_topics;  // empty: a delay target detects them
  std::vector<http::Url> metrics_urls;                     // of the instances' JMX exporters
  std::int64_t lag_threshold = 10;
  std::int64_t activation_lag_threshold = 0;
  std::optional<std::int64_t> lag_seconds_threshold;
  std::chrono::seconds commit_interval{30};  // the default of Kafka Streams; zero: always count the current lag
  bool is_serial = true;                     // otherwise a member hands its records to a thread pool
  bool allow_idle_consumers = false;
  bool exclude_persistent_lag = false;
  bool scale_to_zero_on_invalid_offset = false;
  bool starts_jobs = false;  // Then all partitions without a commit count 1 together, so that one job runs at a time.
  bool limit_to_partitions_with_lag = false;
  bool ensure_even_distribution = false;

  bool covers(std::int32_t partition) const;
  // For a topic that the group consumes beside the trigger's. They only find out whether it needs a consumer.
  TriggerOptions for_unnamed_topic(const std::string& topic) const;
  // `background_topics`, with the retry topics that followAssignment has added to the reading.
  std::optional<std::set<std::string>> background_topics_in(const kafka::GroupLag& group) const;
};

triggers::Parsed<TriggerOptions> parse_trigger_options(const triggers::TriggerDefinition& definition);
triggers::TriggerInfo to_trigger_info(const TriggerOptions& options);

}  // namespace gantry::source_kafka
