#include "source_kafka/trigger_options.h"

#include <algorithm>

#include "base/parse_number.h"
#include "kafka/groups/background_topics.h"
#include "kafka/model/topic_pattern.h"
#include "scrape/gauge.h"

namespace gantry::source_kafka {
namespace {

constexpr std::int64_t kCommitIntervalSecondsMax = 3'600;

kafka::LagQuery read_query(triggers::OptionReader& reader) {
  kafka::LagQuery query;
  reader.require("consumerGroup");
  if (const auto group = reader.text("consumerGroup")) {
    if (const auto valid = kafka::check_group_name(*group); !valid)
      reader.problem("consumerGroup", valid.error().message);
    query.group = *group;
  }
  for (const std::string& topic : reader.list("topic")) {
    if (const auto valid = kafka::check_topic_name(topic); !valid) reader.problem("topic", valid.error().message);
    query.topics.insert(topic);
  }
  if (const auto pattern = reader.text("topicPattern"); pattern && !pattern->empty()) {
    if (const auto valid = kafka::check_topic_pattern(*pattern); !valid)
      reader.problem("topicPattern", valid.error().message);
    if (!query.topics.empty()) reader.problem("topicPattern", "cannot be combined with topic");
    query.topic_pattern = *pattern;
  }
  query.follows_assignment = reader.boolean("followAssignment").value_or(false);
  query.repeated = query.with_tasks = query.for_trigger = true;
  query.with_expiry = reader.boolean("dailyVisit").value_or(true);
  const bool earliest = reader.choice("offsetResetPolicy", {"latest", "earliest"}) == "earliest";
  query.policy = earliest ? kafka::ResetPolicy::earliest : kafka::ResetPolicy::latest;
  return query;
}

std::optional<std::int32_t> parse_partition_id(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  return parse_number<std::int32_t>(text);
}

std::vector<PartitionRange> read_partition_limitation(triggers::OptionReader& reader) {
  std::vector<PartitionRange> ranges;
  for (const std::string& item : reader.list("partitionLimitation")) {
    const std::size_t dash = item.find('-');
    const auto first = parse_partition_id(item.substr(0, dash));
    const auto last = dash == std::string::npos ? first : parse_partition_id(item.substr(dash + 1));
    if (!first || !last || *first > *last) {
      reader.expected("partitionLimitation", "partition ids and ranges such as 1,2,10-20");
      break;
    }
    ranges.push_back({*first, *last});
  }
  return ranges;
}

std::optional<std::set<std::string>> read_background_topics(triggers::OptionReader& reader,
                                                            const kafka::LagQuery& query) {
  const std::vector<std::string> names = reader.list("backgroundTopics");
  if (names.empty()) return std::nullopt;
  std::set<std::string> topics(names.begin(), names.end());
  if (names.size() == 1) topics.erase("none");
  for (const std::string& topic : topics) {
    if (const auto valid = kafka::check_topic_name(topic); !valid) {
      reader.problem("backgroundTopics", valid.error().message);
    } else if (!query.topics.empty() && !query.topics.contains(topic)) {
      reader.problem("backgroundTopics", fmt::format("{} is not in topic; add it there, or remove it here", topic));
    }
  }
  if (!topics.empty() && topics == query.topics)
    reader.problem("backgroundTopics", "names every topic; leave at least one to scale on");
  return topics;
}

std::vector<http::Url> read_metrics_urls(triggers::OptionReader& reader) {
  constexpr std::size_t kMetricsUrlsMax = 64;
  std::vector<http::Url> urls;
  for (const std::string& text : reader.list("metricsUrls")) {
    const auto url = http::parse_url(text);
    if (!url || url->secure || url->at.port == 0 || !scrape::is_endpoint_path(url->target) ||
        !scrape::is_endpoint_path("/" + url->host_header) || urls.size() == kMetricsUrlsMax) {
      // The value is not repeated, because a URL can hold a password.
      reader.problem("metricsUrls", fmt::format("expected up to {} URLs such as http://word-count.shop:9404/metrics",
                                                kMetricsUrlsMax));
      break;
    }
    urls.push_back(*url);
  }
  return urls;
}

void check_combinations(const TriggerOptions& options, triggers::OptionReader& reader) {
  if (!options.is_serial && !options.metrics_urls.empty())
    reader.problem("metricsUrls",
                   "cannot be combined with processing: parallel, whose threads the metrics do not show");
  if (options.limit_to_partitions_with_lag && options.allow_idle_consumers)
    reader.problem("limitToPartitionsWithLag", "cannot be combined with allowIdleConsumers");
  if (options.limit_to_partitions_with_lag && options.ensure_even_distribution)
    reader.problem("limitToPartitionsWithLag", "cannot be combined with ensureEvenDistributionOfPartitions");
  if (!options.query.topic_pattern.empty() && !options.partition_limitation.empty())
    reader.problem("partitionLimitation", "cannot be combined with topicPattern");
  if (!options.query.topics.empty() || !options.query.topic_pattern.empty()) return;
  if (options.limit_to_partitions_with_lag) reader.problem("limitToPartitionsWithLag", "needs a topic");
  if (options.ensure_even_distribution) reader.problem("ensureEvenDistributionOfPartitions", "needs a topic");
}

}  // namespace

bool TriggerOptions::covers(std::int32_t partition) const {
  if (partition_limitation.empty() || query.topics.empty()) return true;  // KEDA also ignores it without a topic
  return std::ranges::any_of(partition_limitation,
                             [&](PartitionRange range) { return range.first <= partition && partition <= range.last; });
}

TriggerOptions TriggerOptions::for_unnamed_topic(const std::string& topic) const {
  TriggerOptions options;
  options.query = {query.group, {topic}, query.policy};
  options.query.with_age = options.query.fresh_members = false;
  options.query.repeated = options.query.for_trigger = true;
  options.query.with_expiry = query.with_expiry;
  options.activation_lag_threshold = activation_lag_threshold;
  options.scale_to_zero_on_invalid_offset = scale_to_zero_on_invalid_offset;
  return options;
}

std::optional<std::set<std::string>> TriggerOptions::background_topics_in(const kafka::GroupLag& group) const {
  const bool wants_none = background_topics && background_topics->empty();
  if (!query.follows_assignment || wants_none) return background_topics;
  std::set<std::string> background = background_topics.value_or(std::set<std::string>());
  const std::set<std::string> topics = group.topics();
  for (const std::string& topic : topics) {
    if (!query.topics.contains(topic) && kafka::is_retry_topic(topic, topics)) background.insert(topic);
  }
  return background.empty() ? std::nullopt : std::optional(std::move(background));
}

triggers::Parsed<TriggerOptions> parse_trigger_options(const triggers::TriggerDefinition& definition) {
  triggers::OptionReader reader(definition);
  TriggerOptions options;
  options.connection = read_connection_options(reader, definition.trusted());
  options.query = read_query(reader);
  options.partition_limitation = read_partition_limitation(reader);
  options.background_topics = read_background_topics(reader, options.query);
  options.metrics_urls = read_metrics_urls(reader);
  options.is_serial = reader.choice("processing", {"serial", "parallel"}) != "parallel";
  const auto lag_threshold = reader.integer("lagThreshold", 1);
  options.lag_threshold = lag_threshold.value_or(options.lag_threshold);
  options.activation_lag_threshold = reader.integer("activationLagThreshold", 0).value_or(0);
  options.lag_seconds_threshold = reader.integer("lagSecondsThreshold", 1);
  if (const auto seconds = reader.integer("commitIntervalSeconds", 0)) {
    if (*seconds > kCommitIntervalSecondsMax) reader.expected("commitIntervalSeconds", "at most 3600");
    options.commit_interval = std::chrono::seconds(*seconds);
  }
  options.allow_idle_consumers = reader.boolean("allowIdleConsumers").value_or(false);
  options.exclude_persistent_lag = reader.boolean("excludePersistentLag").value_or(false);
  options.scale_to_zero_on_invalid_offset = reader.boolean("scaleToZeroOnInvalidOffset").value_or(false);
  options.limit_to_partitions_with_lag = reader.boolean("limitToPartitionsWithLag").value_or(false);
  options.ensure_even_distribution = reader.boolean("ensureEvenDistributionOfPartitions").value_or(false);
  // These two tune KEDA's Kafka client and do not affect the value.
  reader.text("version");
  reader.boolean("fullMetadata");
  check_combinations(options, reader);
  if (definition.target_in_hpa && !lag_threshold) {
    if (options.limit_to_partitions_with_lag || options.ensure_even_distribution) reader.require("lagThreshold");
    options.allow_idle_consumers = true;
  }
  if (auto problems = reader.finish(); !problems.empty()) return std::unexpected(std::move(problems));

  options.query.with_age = options.lag_seconds_threshold || (definition.with_details && definition.is_read_once);
  options.query.with_waits = definition.with_details && !options.query.with_age;
  options.query.fresh_members = options.query.with_compaction = definition.with_details;
  return options;
}

triggers::TriggerInfo to_trigger_info(const TriggerOptions& options) {
  triggers::TriggerInfo info;
  info.source = "kafka";
  const auto add_metric = [&](std::string_view name, std::int64_t target) {
    info.metrics.push_back({std::string(name), scaling::TargetType::average_value, static_cast<double>(target)});
  };
  add_metric(triggers::kLagMetric, options.lag_threshold);
  if (options.lag_seconds_threshold) add_metric(triggers::kLagSecondsMetric, *options.lag_seconds_threshold);
  info.activation_threshold = static_cast<double>(options.activation_lag_threshold);
  info.delay.commit_interval_s = static_cast<double>(options.commit_interval.count());
  info.addresses = options.connection.addresses;
  info.consumer_group = options.query.group;
  for (const std::string& topic : options.query.topics) {
    info.topics.push_back(topic);
    info.subscriptions.push_back({topic, options.query.group});
  }
  return info;
}

}  // namespace gantry::source_kafka
