#include "survey/reader.h"

#include <algorithm>
#include <cmath>

#include "survey/collections.h"
#include "survey/offsets.h"

namespace gantry::survey {
namespace {

constexpr std::size_t kSkewSteps = 14;
constexpr double kHotFactor = 1.5;          // times the even share
constexpr double kSkewMessagesMin = 1'000;  // Fewer are uneven by chance.

Values values_of(const Matrix& matrix, const Labels& labels) {
  const auto found = matrix.find(labels);
  return found == matrix.end() ? Values() : found->second;
}

Labels labels_of(const Scope& scope, const std::string& topic) {
  return {{std::string(scope.exporter->topic_label), topic}};
}

Labels labels_of(const Scope& scope, const std::string& topic, const std::string& group) {
  Labels labels = labels_of(scope, topic);
  labels[scope.group_label()] = group;
  return labels;
}

Result<std::vector<Matrix>> run_all(const RunQuery& run, const Batch& batch, const std::vector<std::string>& queries) {
  std::vector<Matrix> results;
  for (const std::string& text : queries) {
    auto result = text.empty() ? Matrix() : run({text, batch.grid, batch.all_queues(), batch.pairs()});
    if (!result) return std::unexpected(result.error());
    results.push_back(std::move(*result));
  }
  return results;
}

double rise_of(const Values& offsets) {
  double rise = 0, previous = std::nan("");
  for (const double offset : offsets) {
    if (!(offset >= 0)) continue;
    if (offset > previous) rise += offset - previous;
    previous = offset;
  }
  return rise;
}

struct SkewedTopic {
  std::string topic;
  std::string partition;  // the hot one
  Skew skew;
};

using Partitions = std::multimap<double, std::string>;  // by their messages

std::map<std::string, Partitions> partitions_by_topic(const Matrix& offsets, const Exporter& exporter) {
  std::map<std::string, Partitions> partitions;
  for (const auto& [labels, values] : offsets)
    partitions[label_of(labels, exporter.topic_label)].emplace(rise_of(values), label_of(labels, exporter.part_label));
  return partitions;
}

std::optional<SkewedTopic> skew_of(const std::string& topic, const Partitions& partitions, double messages) {
  const auto& [most, hot] = *partitions.rbegin();
  if (most * static_cast<double>(partitions.size()) < kHotFactor * messages) return std::nullopt;
  const double median = std::next(partitions.begin(), (std::ssize(partitions) - 2) / 2)->first;
  return SkewedTopic{topic, hot, {most / messages, median / messages}};
}

Result<void> read_hot_partition(const RunQuery& run, Batch batch, const Names& groups, const SkewedTopic& skewed,
                                std::vector<GroupHistory>& histories) {
  Scope& scope = batch.scope;
  scope.cluster[std::string(scope.exporter->topic_label)] = {skewed.topic};
  scope.cluster[std::string(scope.exporter->part_label)] = {skewed.partition};
  const auto results =
      run_all(run, batch, {scope.produced({skewed.topic}, batch.grid), scope.part_progress(groups, batch.grid)});
  if (!results) return std::unexpected(results.error());
  for (GroupHistory& history : histories) {
    const auto topic = history.topics.find(skewed.topic);
    HotPartition hot{skewed.skew, values_of(results->front(), labels_of(scope, skewed.topic)),
                     values_of(results->back(), labels_of(scope, skewed.topic, history.group))};
    if (topic == history.topics.end() || hot.produced.empty() || hot.committed.empty()) continue;
    if (!scope.exporter->part_lag.empty())
      std::ranges::transform(hot.produced, hot.committed, hot.committed.begin(), std::minus<>());
    topic->second.hot = std::move(hot);
  }
  return {};
}

GroupHistory empty_history(const Batch& batch, const std::string& group) {
  GroupHistory history{batch.cluster, group, batch.scope.exporter->is_kafka, batch.grid};
  history.cycle_max_s = batch.scope.exporter->cycle_max_s;
  for (const std::string& topic : batch.groups.at(group)) history.topics.try_emplace(topic);
  return history;
}

Result<std::vector<GroupHistory>> read_together(const RunQuery& run, const Batch& batch) {
  Names groups, topics;
  for (const auto& [group, own_topics] : batch.groups) {
    groups.insert(group);
    topics.insert(own_topics.begin(), own_topics.end());
  }
  const Scope& scope = batch.scope;
  const Grid& grid = batch.grid;
  const auto results = run_all(run, batch,
                               {scope.members(groups, grid), scope.committed(groups, grid),
                                scope.produced(topics, grid), scope.lag(groups, grid)});
  if (!results) return std::unexpected(results.error());
  const Matrix &members = (*results)[0], &committed = (*results)[1], &produced = (*results)[2], &lag = (*results)[3];
  std::vector<GroupHistory> histories;
  for (const std::string& group : groups) {
    GroupHistory& history = histories.emplace_back(empty_history(batch, group));
    history.members = values_of(members, {{scope.group_label(), group}});
    for (auto& [topic, recorded] : history.topics) {
      const Labels pair = labels_of(scope, topic, group);
      recorded = {values_of(produced, labels_of(scope, topic)), values_of(committed, pair), values_of(lag, pair),
                  batch.queues.at(topic)};
    }
  }
  // RocketMQ's exporters have no series for single queues.
  if (!scope.exporter->is_kafka) return histories;
  const auto by_part = run({scope.produced_by_part(topics), grid.coarse(kSkewSteps)});
  if (!by_part) return std::unexpected(by_part.error());
  for (const auto& [topic, partitions] : partitions_by_topic(*by_part, *scope.exporter)) {
    double messages = 0;
    for (const auto& [own, partition] : partitions) messages += own;
    if (messages < kSkewMessagesMin) continue;
    for (GroupHistory& history : histories) {
      const auto found = history.topics.find(topic);
      if (found != history.topics.end() && found->second.queues == std::ssize(partitions))
        found->second.least_share = partitions.begin()->first / messages;
    }
    const auto skewed = skew_of(topic, partitions, messages);
    if (!skewed) continue;
    if (const auto read = read_hot_partition(run, batch, groups, *skewed, histories); !read)
      return std::unexpected(read.error());
  }
  return histories;
}

std::vector<GroupHistory> unread(const Batch& batch, std::string GroupHistory::* field, const std::string& reason) {
  std::vector<GroupHistory> histories;
  for (const auto& [group, topics] : batch.groups) histories.emplace_back(empty_history(batch, group)).*field = reason;
  return histories;
}

}  // namespace

std::vector<GroupHistory> read_batch(const RunQuery& run, const Batch& batch) {
  if (!batch.skipped.empty()) return unread(batch, &GroupHistory::skipped, batch.skipped);
  // Such a group is alone in its batch.
  if (batch.pairs() > kGroupTopicsMax)
    return unread(batch, &GroupHistory::skipped, fmt::format("it has more than {} topics", kGroupTopicsMax));
  auto together = read_together(run, batch);
  if (together) return std::move(*together);
  if (batch.groups.size() == 1 || together.error().code != Errc::resource_exhausted)
    return unread(batch, &GroupHistory::failure, together.error().message);
  std::vector<GroupHistory> histories;
  for (const auto& group : batch.groups) {
    Batch single = batch;
    single.groups = {group};
    histories.push_back(std::move(read_batch(run, single).front()));
  }
  return histories;
}

Result<timeseries::Series> read_arrivals(const RunQuery& run, const Batch& cluster, const Names& topics) {
  const Grid& grid = cluster.grid;
  const auto offsets = run({cluster.scope.produced(topics, grid), grid, topics.size(), topics.size()});
  if (!offsets) return std::unexpected(offsets.error());
  Values all(grid.points - 1);
  for (const std::string& topic : topics) {
    Values messages = messages_by_step(values_of(*offsets, labels_of(cluster.scope, topic)), grid);
    messages.resize(all.size(), std::nan(""));
    even_out_collections(messages, collections_by_step(messages, grid, cluster.scope.exporter->cycle_max_s));
    std::ranges::transform(all, messages, all.begin(), std::plus<>());
  }
  timeseries::Series load;
  for (const double messages : all) {
    if (std::isnan(messages)) continue;
    const double rate = std::min(timeseries::kValueMax, messages / grid.step_s());
    load.points.push_back({std::ssize(load.points) * grid.step_ms, rate});
  }
  if (load.points.empty()) return fail(Errc::not_found, "the end offsets have too few samples");
  load.points.push_back({std::ssize(load.points) * grid.step_ms, load.points.back().value});
  return load;
}

}  // namespace gantry::survey
