#include "cli/kafka_group.h"

#include <algorithm>
#include <ranges>
#include <thread>

#include "kafka/model/topic_pattern.h"

namespace gantry::cli {

void add_topic_pattern_option(CLI::App& command, const KafkaOptions& cluster, std::string& pattern) {
  command.add_option("--topic-pattern", pattern, "the topics whose whole name matches this regular expression")
      ->type_name("REGEX")
      ->group("Kafka")
      ->needs(cluster.selector)
      ->needs("--group")
      ->excludes("--topic");
}

Result<kafka::LagQuery> kafka_topics_query(const std::string& topics, const std::string& pattern) {
  kafka::LagQuery query;
  for (const auto item : std::views::split(topics, ',')) {
    const std::string topic(item.begin(), item.end());
    if (const auto valid = kafka::check_topic_name(topic); !valid)
      return std::unexpected(in_context("--topic", valid.error()));
    query.topics.insert(topic);
  }
  if (pattern.empty()) return query;
  if (const auto valid = kafka::check_topic_pattern(pattern); !valid)
    return std::unexpected(in_context("--topic-pattern", valid.error()));
  query.topic_pattern = pattern;
  return query;
}

Result<kafka::LagQuery> kafka_group_query(const std::string& group, const std::string& topics,
                                          const std::string& pattern) {
  if (auto named = kafka_query(group, ""); !named) return named;
  auto query = kafka_topics_query(topics, pattern);
  if (query) query->group = group;
  return query;
}

Result<WatchedGroup> watch_kafka_group(kafka::LagReader& reader, const kafka::LagQuery& query,
                                       std::chrono::microseconds window) {
  constexpr std::chrono::seconds kWatchInterval{1};
  constexpr std::chrono::seconds kTrendTimeMin{10};  // Twice the default interval of commits.
  kafka::StatusTracker tracker;
  std::optional<kafka::Clock::time_point> deadline;
  exporter::LagRow first;
  while (true) {
    auto group = std::move(reader.read({query}).front());
    if (!group) return std::unexpected(group.error());
    if (window.count() == 0) return WatchedGroup{std::move(*group), {}};
    const auto now = kafka::Clock::now();
    const lag::LagReading reading = kafka::to_reading(*group, group->partitions);
    const exporter::LagRow row = exporter::to_row(reading.topic, reading);
    if (!deadline) {
      deadline = now + window;
      first = row;
    }
    const auto status = tracker.update(*group, window, now);
    if (status || now >= *deadline) {
      WatchedGroup watched{std::move(*group), status};
      const auto elapsed = now - (*deadline - window);
      if (row.name == first.name && (now >= *deadline || elapsed >= kTrendTimeMin))
        watched.trend = exporter::trend_between(first, row, elapsed);
      return watched;
    }
    std::this_thread::sleep_until(std::min<kafka::Clock::time_point>(now + kWatchInterval, *deadline));
  }
}

}  // namespace gantry::cli
