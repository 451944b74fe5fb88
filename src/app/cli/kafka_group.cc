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

Result<kafka::LagQuery> kafka_group_query(const std::string& group, const std::string& topics,
                                          const std::string& pattern) {
  auto query = kafka_query(group, "");
  if (!query) return query;
  for (const auto item : std::views::split(topics, ',')) {
    const std::string topic(item.begin(), item.end());
    if (const auto valid = kafka::check_topic_name(topic); !valid)
      return std::unexpected(in_context("--topic", valid.error()));
    query->topics.insert(topic);
  }
  if (pattern.empty()) return query;
  if (const auto valid = kafka::check_topic_pattern(pattern); !valid)
    return std::unexpected(in_context("--topic-pattern", valid.error()));
  query->topic_pattern = pattern;
  return query;
}

Result<WatchedGroup> watch_kafka_group(kafka::LagReader& reader, const kafka::LagQuery& query,
                                       std::chrono::microseconds window) {
  constexpr std::chrono::seconds kWatchInterval{1};
  kafka::StatusTracker tracker;
  std::optional<kafka::Clock::time_point> deadline;
  while (true) {
    auto group = std::move(reader.read({query}).front());
    if (!group) return std::unexpected(group.error());
    if (window.count() == 0) return WatchedGroup{std::move(*group), {}};
    const auto now = kafka::Clock::now();
    if (!deadline) deadline = now + window;
    const auto status = tracker.update(*group, window, now);
    if (status || now >= *deadline) return WatchedGroup{std::move(*group), status};
    std::this_thread::sleep_until(std::min<kafka::Clock::time_point>(now + kWatchInterval, *deadline));
  }
}

}  // namespace gantry::cli
