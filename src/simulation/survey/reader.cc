#include "survey/reader.h"

#include <algorithm>
#include <cmath>

namespace gantry::survey {
namespace {

constexpr std::size_t kPresenceSteps = 2'000;
constexpr std::size_t kDiscoverySteps = 56;   // every six hours of two weeks
constexpr std::size_t kBatchPairsMax = 8;     // of a group and a topic
constexpr std::size_t kBatchQueuesMax = 200;  // so that a query takes a server about a second

// About `steps` steps with the same end.
Grid coarse_grid(const Grid& grid, std::size_t steps) {
  const std::size_t stride = std::max<std::size_t>(1, (grid.points - 1) / steps);
  const std::size_t points = (grid.points - 1) / stride + 1;
  return {grid.time_ms((grid.points - 1) % stride), grid.step_ms * static_cast<std::int64_t>(stride), points};
}

// Prometheus may keep less than the range, and a coarse grid over all of it could miss a short history.
Result<Grid> recorded_part(const RunQuery& run, const Grid& range, const std::vector<std::string>& presence_queries) {
  const Grid coarse = coarse_grid(range, kPresenceSteps);
  std::int64_t first_ms = range.time_ms(range.points), last_ms = 0;
  for (const std::string& query : presence_queries) {
    const auto presence = run({query, coarse});
    if (!presence) return std::unexpected(presence.error());
    for (const auto& [labels, counts] : *presence) {
      for (std::size_t i = 0; i < counts.size(); ++i) {
        if (std::isnan(counts[i])) continue;
        first_ms = std::min(first_ms, std::max(range.start_ms, coarse.time_ms(i) - coarse.step_ms));
        last_ms = std::max(last_ms, std::min(range.time_ms(range.points - 1), coarse.time_ms(i) + coarse.step_ms));
      }
    }
  }
  if (last_ms <= first_ms) return range;
  return Grid{first_ms, range.step_ms, static_cast<std::size_t>((last_ms - first_ms) / range.step_ms) + 1};
}

std::map<std::string, std::int32_t> queues_by_topic(const Matrix& counts) {
  constexpr double kQueuesMax = 1e6;
  std::map<std::string, std::int32_t> queues;
  for (const auto& [labels, values] : counts) {
    double most = 0;
    for (const double count : values) most = std::fmax(most, count);
    queues[label_of(labels, "topic")] = static_cast<std::int32_t>(std::min(most, kQueuesMax));
  }
  return queues;
}

std::size_t pairs_of(const Batch& batch) {
  std::size_t pairs = 0;
  for (const auto& [group, topics] : batch.groups) pairs += topics.size();
  return pairs;
}

std::size_t queues_of(const Batch& batch) {
  std::size_t queues = 0;
  for (const auto& [group, topics] : batch.groups) {
    for (const std::string& topic : topics) queues += std::max(1, batch.queues.at(topic));
  }
  return queues;
}

// Groups with the same topics are neighbours, so that their batch reads those once.
void add_batches(const Cluster& cluster, const Batch& empty, std::map<std::string, std::int32_t> queues, Plan& plan) {
  std::multimap<Names, std::string> by_topics;
  for (const auto& [group, topics] : cluster.groups) by_topics.emplace(topics, group);
  Batch batch = empty;
  for (const auto& [topics, group] : by_topics) {
    if (pairs_of(batch) + topics.size() > kBatchPairsMax || queues_of(batch) >= kBatchQueuesMax) {
      if (!batch.groups.empty()) plan.batches.push_back(std::exchange(batch, empty));
    }
    batch.groups[group] = topics;
    for (const std::string& topic : topics) batch.queues[topic] = queues[topic];
  }
  plan.batches.push_back(std::move(batch));
}

Values values_of(const Matrix& matrix, const Labels& labels) {
  const auto found = matrix.find(labels);
  return found == matrix.end() ? Values() : found->second;
}

Result<std::vector<GroupHistory>> read_together(const RunQuery& run, const Batch& batch) {
  Names groups, topics;
  for (const auto& [group, own_topics] : batch.groups) {
    groups.insert(group);
    topics.insert(own_topics.begin(), own_topics.end());
  }
  if (topics.size() > kGroupTopicsMax)
    return fail(Errc::resource_exhausted, "it has more than {} topics", kGroupTopicsMax);
  const Scope& scope = batch.scope;
  std::vector<Matrix> results;
  for (const std::string& text :
       {scope.members(groups, batch.grid), scope.committed(groups), scope.produced(topics), scope.lag(groups)}) {
    auto result = run({text, batch.grid, queues_of(batch), pairs_of(batch)});
    if (!result) return std::unexpected(result.error());
    results.push_back(std::move(*result));
  }
  const Matrix &members = results[0], &committed = results[1], &produced = results[2], &lag = results[3];
  const std::string group_label(scope.exporter->group_label);
  std::vector<GroupHistory> histories;
  for (const auto& [group, own_topics] : batch.groups) {
    GroupHistory& history = histories.emplace_back(GroupHistory{
        batch.cluster, group, scope.exporter->is_kafka, batch.grid, values_of(members, {{group_label, group}})});
    for (const std::string& topic : own_topics) {
      const Labels pair{{group_label, group}, {"topic", topic}};
      history.topics[topic] = {values_of(produced, {{"topic", topic}}), values_of(committed, pair),
                               values_of(lag, pair), batch.queues.at(topic)};
    }
  }
  return histories;
}

}  // namespace

Result<Plan> plan_survey(const RunQuery& run, const Grid& range, const Selection& selection) {
  std::vector<std::string> presence_queries;
  presence_queries.reserve(kExporters.size());
  for (const Exporter& exporter : kExporters)
    presence_queries.push_back(Scope{&exporter, selection.selector}.presence());
  const auto grid = recorded_part(run, range, presence_queries);
  if (!grid) return std::unexpected(grid.error());
  Plan plan{*grid};
  const Grid coarse = coarse_grid(*grid, kDiscoverySteps);
  std::vector<Source> sources;
  for (const Exporter& exporter : kExporters) {
    auto offsets = run({Scope{&exporter, selection.selector}.committed_by_source(), coarse});
    if (!offsets) return std::unexpected(offsets.error());
    std::ranges::move(sources_of(exporter, std::move(*offsets)), std::back_inserter(sources));
  }
  if (sources.empty()) {
    return fail(Errc::not_found, "found no {}, {} or {}", kExporters[0].committed, kExporters[1].committed,
                kExporters[2].committed);
  }
  const auto has_label = [&](const Source& source) { return source.labels.contains(selection.cluster_label); };
  if (!selection.cluster_label.empty() && std::ranges::none_of(sources, has_label))
    return fail(Errc::invalid_argument, "--cluster-label: no series has the label {}", selection.cluster_label);
  for (const Cluster& cluster : find_clusters(sources, coarse, selection.cluster_label)) {
    const Scope scope{cluster.exporter, selection.selector, cluster.matchers};
    const auto queues = run({scope.queues(), coarse});
    if (!queues) plan.warnings.push_back(fmt::format("{}: no queue counts: {}", cluster.name, queues.error().message));
    add_batches(cluster, {cluster.name, scope, *grid}, queues_by_topic(queues.value_or(Matrix())), plan);
  }
  return plan;
}

std::vector<GroupHistory> read_batch(const RunQuery& run, const Batch& batch) {
  auto together = read_together(run, batch);
  if (together) return std::move(*together);
  if (batch.groups.size() == 1) {
    GroupHistory unread{batch.cluster, batch.groups.begin()->first, batch.scope.exporter->is_kafka, batch.grid};
    unread.failure = together.error().message;
    return {unread};
  }
  std::vector<GroupHistory> histories;
  for (const auto& group : batch.groups) {
    Batch single = batch;
    single.groups = {group};
    histories.push_back(std::move(read_batch(run, single).front()));
  }
  return histories;
}

Result<std::vector<Cluster>> clusters_with_topics(const RunQuery& run, const Scope& scope, const Grid& range,
                                                  const Names& topics) {
  const auto grid = recorded_part(run, range, {scope.produced(topics)});
  if (!grid) return std::unexpected(grid.error());
  const Grid coarse = coarse_grid(*grid, kDiscoverySteps);
  auto offsets = run({scope.produced_by_source(topics), coarse});
  if (!offsets) return std::unexpected(offsets.error());
  return find_clusters(sources_of(*scope.exporter, std::move(*offsets)), coarse, "");
}

}  // namespace gantry::survey
