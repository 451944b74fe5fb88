#include "exporter/kafka_exporter.h"

#include <spdlog/spdlog.h>

#include <condition_variable>

#include "base/words.h"

namespace gantry::exporter {
namespace {

constexpr std::size_t kKafkaGroupsMax = 20'000;
constexpr std::size_t kKafkaTextBytesMax = 128 * 1024 * 1024;

struct KafkaCycle {
  KafkaSnapshot snapshot;
  kafka::GroupNames listed;
};

void count_unread(KafkaSnapshot& snapshot, std::size_t groups, std::string_view cause) {
  if (snapshot.groups_unread == 0 && groups > 0) snapshot.unread_cause = cause;
  snapshot.groups_unread += groups;
}

Result<KafkaCycle> read_kafka_cycle(kafka::LagReader& reader, kafka::ResetPolicy policy,
                                    const SeriesSelection& selection) {
  if (const auto connected = reader.admin().metadata(); !connected) return std::unexpected(connected.error());
  auto listed = reader.admin().list_groups();
  if (!listed) return std::unexpected(in_context("listing groups", listed.error()));
  std::erase_if(listed->names, [&](const std::string& name) { return !selection.groups.accepts(name); });

  KafkaSnapshot snapshot;
  std::vector<kafka::LagQuery> queries;
  for (const std::string& name : listed->names) {
    if (queries.size() < kKafkaGroupsMax && kafka::check_group_name(name)) queries.push_back({name, {}, policy});
  }
  count_unread(snapshot, listed->names.size() - queries.size(),
               fmt::format("there are more than {} groups, or a name is invalid; filter the groups", kKafkaGroupsMax));
  for (auto& group : reader.read(queries)) {
    if (group) {
      snapshot.groups.push_back(std::move(*group));
    } else if (group.error().code != Errc::not_found) {  // a group may consume nothing, as Kafka Connect's does
      count_unread(snapshot, 1, group.error().message);
    }
  }
  const auto metadata = reader.admin().metadata();
  if (!metadata) return std::unexpected(metadata.error());
  snapshot.metadata = **metadata;
  keep_topics(selection.topics, snapshot);
  std::vector<kafka::TopicPartition> all;
  for (const auto& [topic, partitions] : snapshot.metadata.topics) {
    for (std::int32_t id = 0; id < std::ssize(partitions); ++id) all.push_back({topic, id});
  }
  snapshot.log_starts = reader.admin().log_offsets(all, kafka::LogEdge::start);
  snapshot.log_ends = reader.admin().log_offsets(all, kafka::LogEdge::end);
  return KafkaCycle{std::move(snapshot), std::move(*listed)};
}

// Empty when the whole cluster responded.
std::string problem_of(const Result<KafkaSnapshot>& snapshot) {
  if (!snapshot) return snapshot.error().message;
  std::vector<std::string> unresponsive;
  for (const auto& [id, responded] : responding_brokers(*snapshot)) {
    if (!responded) unresponsive.push_back(snapshot->metadata.broker_name(id));
  }
  std::vector<std::string> problems;
  if (!unresponsive.empty())
    problems.push_back(fmt::format("no response from {}; the offsets and groups there have no samples",
                                   fmt::join(unresponsive, ", ")));
  if (snapshot->groups_unread > 0)
    problems.push_back(fmt::format("cannot read {}: {}",
                                   plural(static_cast<std::int64_t>(snapshot->groups_unread), "group"),
                                   snapshot->unread_cause));
  return fmt::to_string(fmt::join(problems, "; "));
}

std::string kafka_status_text(bool up, std::size_t dropped) {
  prometheus::TextWriter writer(kKafkaTextBytesMax);
  writer.family("gantry_kafka_up", prometheus::SeriesType::gauge, "1 if the last cycle read the cluster");
  writer.sample("", up ? 1 : 0);
  writer.family("gantry_kafka_samples_dropped", prometheus::SeriesType::gauge, "Samples beyond the size limit");
  if (up) writer.sample("", dropped);
  return writer.take();
}

}  // namespace

void KafkaExporter::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

std::string KafkaExporter::text() const {
  const std::lock_guard lock(mutex_);
  return kafka::Clock::now() < stale_at_ ? text_
                                         : with_constant_labels(kafka_status_text(false, 0), config_.selection.labels);
}

void KafkaExporter::run(const std::stop_token& stop) {
  std::condition_variable_any pause;
  while (!stop.stop_requested()) {
    const auto started = kafka::Clock::now();
    if (const auto snapshot = read_cycle(stop); !stop.stop_requested()) publish(snapshot, started);
    std::unique_lock lock(mutex_);
    pause.wait_until(lock, stop, started + config_.interval, [] { return false; });
  }
}

Result<KafkaSnapshot> KafkaExporter::read_cycle(const std::stop_token& stop) {
  const auto settings = config_.connection();
  if (!settings) return std::unexpected(settings.error());
  if (!reader_ || *settings != settings_) {
    settings_ = *settings;
    reader_ = std::make_unique<kafka::SupervisedReader>(
        [this] { return std::make_unique<kafka::LagReader>(settings_, kafka::Timeouts{}); },
        kafka::SupervisedReader::stuck_after({}));
  }
  const auto read = [policy = config_.policy, selection = config_.selection](kafka::LagReader& reader) {
    return read_kafka_cycle(reader, policy, selection);
  };
  auto cycle = reader_->run(read, stop);
  if (!cycle) return std::unexpected(cycle.error());
  if (!*cycle) return std::unexpected(cycle->error());
  auto& [snapshot, listed] = **cycle;
  if (listed.complete) {
    last_groups_ = std::move(listed.names);
  } else {
    const std::set<std::string>& names = listed.names;
    const auto missing = std::ranges::count_if(last_groups_, [&](const auto& name) { return !names.contains(name); });
    count_unread(snapshot, std::max<std::size_t>(1, missing), "a broker did not list and describe its groups in time");
  }
  add_statuses(snapshot);
  return std::move(snapshot);
}

void KafkaExporter::add_statuses(KafkaSnapshot& snapshot) {
  const auto now = kafka::Clock::now();
  auto before = std::exchange(trackers_, {});
  for (const kafka::GroupLag& group : snapshot.groups) {
    kafka::StatusTracker& tracker = trackers_[group.group] = std::move(before[group.group]);
    if (const auto status = tracker.update(group, config_.status_window, now)) snapshot.statuses[group.group] = *status;
  }
}

void KafkaExporter::publish(const Result<KafkaSnapshot>& snapshot, kafka::Clock::time_point started) {
  prometheus::TextWriter writer(kKafkaTextBytesMax);
  writer.family("gantry_kafka_last_cycle_duration_seconds", prometheus::SeriesType::gauge,
                "Time that the last cycle took to read the cluster");
  writer.sample("", std::chrono::duration<double>(kafka::Clock::now() - started).count());
  if (snapshot) write_kafka_series(*snapshot, writer);
  if (snapshot && config_.partition_details) write_kafka_partition_details(*snapshot, writer);
  const std::string problem = problem_of(snapshot);
  if (std::exchange(logged_problem_, problem) != problem && !problem.empty()) spdlog::warn("exporter: {}", problem);
  std::string text = writer.take();
  text += kafka_status_text(snapshot.has_value(), writer.dropped());
  text = with_constant_labels(std::move(text), config_.selection.labels);
  const std::lock_guard lock(mutex_);
  text_ = std::move(text);
  stale_at_ = kafka::Clock::now() + std::max<std::chrono::milliseconds>(3 * config_.interval, std::chrono::minutes(1));
}

}  // namespace gantry::exporter
