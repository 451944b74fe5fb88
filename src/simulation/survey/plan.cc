#include "survey/plan.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/shell_word.h"
#include "survey/history.h"
#include "survey/step.h"

namespace gantry::survey {
namespace {

constexpr std::size_t kPresenceSteps = 2'000;
constexpr std::size_t kDiscoverySteps = 56;   // every six hours of two weeks
constexpr std::size_t kBatchPairsMax = 8;     // of a group and a topic
constexpr std::size_t kBatchQueuesMax = 200;  // so that a query takes a server about a second

// A partial response can only hide groups here. Those that are found get queries of their own.
Result<Matrix> look_up(const RunQuery& run, std::string query, const Grid& grid) {
  return run({.text = std::move(query), .grid = grid, .accepts_partial = true});
}

// Prometheus may keep less than the range, and a coarse grid over all of it could miss a short history.
Result<Grid> recorded_part(const RunQuery& run, const Grid& range, const Names& presence_queries) {
  const Grid coarse = range.coarse(kPresenceSteps);
  std::int64_t first_ms = range.time_ms(range.points), last_ms = 0;
  for (const std::string& query : presence_queries) {
    const auto presence = look_up(run, query, coarse);
    if (!presence) return std::unexpected(presence.error());
    for (const auto& [labels, counts] : *presence) {
      for (std::size_t i = 0; i < counts.size(); ++i) {
        if (std::isnan(counts[i])) continue;
        first_ms = std::min(first_ms, std::max(range.start_ms, coarse.time_ms(i) - coarse.step_ms));
        last_ms = std::max(last_ms, std::min(range.end_ms(), coarse.time_ms(i) + coarse.step_ms));
      }
    }
  }
  if (last_ms <= first_ms) return range;
  return Grid{first_ms, range.step_ms, static_cast<std::size_t>((last_ms - first_ms) / range.step_ms) + 1};
}

std::map<std::string, std::int32_t> queues_by_topic(const Matrix& counts, const Exporter& exporter) {
  constexpr double kQueuesMax = 1e6;
  std::map<std::string, std::int32_t> queues;
  for (const auto& [labels, values] : counts) {
    double most = 0;
    for (const double count : values) most = std::fmax(most, count);
    queues[label_of(labels, exporter.topic_label)] = static_cast<std::int32_t>(std::min(most, kQueuesMax));
  }
  return queues;
}

// The reasons why groups of the cluster are not read.
using SkippedGroups = std::map<std::string, std::string>;

// Brokers that serve their own series are joined by a few labels, in which two clusters can agree. Offsets that
// disagree for most of the time are from several clusters. Returns the values of `label` for which `query` says so.
Result<Names> in_several_clusters(const RunQuery& run, const Scope& scope, const std::string& query,
                                  std::string_view label, const Grid& coarse) {
  if (!scope.exporter->is_in_brokers) return Names();
  const auto disagreements = look_up(run, query, coarse);
  if (!disagreements) return std::unexpected(disagreements.error());
  Names names;
  for (const auto& [labels, values] : *disagreements) {
    if (std::ranges::count(values, 1) > std::ranges::count(values, 0)) names.insert(label_of(labels, label));
  }
  return names;
}

SkippedGroups skipped_groups(const Cluster& cluster, const Names& mixed_groups, const Selection& selection) {
  SkippedGroups skipped;
  for (const std::string& group : cluster.idle_groups) {
    if (!selection.required_groups.contains(group)) skipped[group] = kNeverMoved;
  }
  for (const std::string& group : mixed_groups)
    skipped[group] =
        "several clusters have a group of this name; pass --cluster-label with a label that tells them apart";
  return skipped;
}

// Groups with the same topics are neighbours, so that their batch reads those once.
void add_batches(const Cluster& cluster, const Batch& empty, const SkippedGroups& skipped,
                 std::map<std::string, std::int32_t> queues, Plan& plan) {
  std::multimap<Names, std::string> by_topics;
  std::map<std::string, Batch> unread;  // by reason
  Batch batch = empty;
  for (const auto& [group, topics] : cluster.groups) {
    if (const auto reason = skipped.find(group); reason != skipped.end()) {
      Batch& own = unread.try_emplace(reason->second, empty).first->second;
      own.skipped = reason->second;
      own.groups[group] = topics;
    } else {
      by_topics.emplace(topics, group);
    }
  }
  for (const auto& [topics, group] : by_topics) {
    if (batch.pairs() + topics.size() > kBatchPairsMax || batch.all_queues() >= kBatchQueuesMax) {
      if (!batch.groups.empty()) plan.batches.push_back(std::exchange(batch, empty));
    }
    batch.groups[group] = topics;
    for (const std::string& topic : topics) batch.queues[topic] = queues[topic];
  }
  if (!batch.groups.empty()) plan.batches.push_back(std::move(batch));
  for (auto& [reason, own] : unread) plan.batches.push_back(std::move(own));
}

Scope scope_of(const Exporter& exporter, const Selection& selection) {
  return {&exporter, selection.selector, {}, selection.cluster_label};
}

Result<Batch> empty_batch(const RunQuery& run, const Cluster& cluster, const Grid& grid, const Selection& selection) {
  Scope scope = scope_of(*cluster.exporter, selection);
  scope.cluster = cluster.matchers;
  scope.has_exported_group = cluster.has_exported_group;
  const auto own_grid = grid_for(run, scope, grid, selection.is_step_chosen);
  if (!own_grid) return std::unexpected(own_grid.error());
  return Batch{cluster.name, std::move(scope), *own_grid, cluster.identity};
}

Result<std::vector<std::string>> unusable_sources(const RunQuery& run, const Grid& range, const Selection& selection) {
  std::vector<std::string> sentences;
  for (const UnusableSource& source : kUnusableSources) {
    const auto found = look_up(run, presence_of(source, selection.selector), range.coarse(kDiscoverySteps));
    if (!found) return std::unexpected(found.error());
    if (!found->empty()) sentences.push_back(fmt::format("cannot use {}, because {}", source.name, source.reason));
  }
  return sentences;
}

std::unexpected<Error> no_exporter(const std::vector<std::string>& unusable, const Selection& selection) {
  std::vector<std::string_view> names;
  for (const Exporter& exporter : kExporters) {
    if (names.empty() || names.back() != exporter.name) names.push_back(exporter.name);
  }
  return fail(Errc::not_found, "found no {} or other offsets of a known exporter ({}){}{}{}", kExporters[0].committed,
              fmt::join(names, ", "), selection.selector.empty() ? "" : " with this --selector",
              unusable.empty() ? "" : "; ", fmt::join(unusable, "; "));
}

// The coarse offsets of the exporters, and the part of the range in which they ran.
struct Discovery {
  Grid grid;
  std::vector<Source> sources{};
};

// With `topics`, it looks for their end offsets instead of the groups' commits.
Result<Discovery> discover(const RunQuery& run, const Grid& range, const std::vector<Scope>& scopes,
                           const Names& topics) {
  Names presence_queries;
  for (const Scope& scope : scopes) presence_queries.insert(topics.empty() ? scope.presence() : scope.presence(topics));
  const auto grid = recorded_part(run, range, presence_queries);
  if (!grid) return std::unexpected(grid.error());
  Discovery discovery{*grid};
  for (const Scope& scope : scopes) {
    auto offsets = look_up(run, topics.empty() ? scope.committed_by_source() : scope.produced_by_source(topics),
                           grid->coarse(kDiscoverySteps));
    if (!offsets) return std::unexpected(offsets.error());
    std::ranges::move(sources_of(*scope.exporter, std::move(*offsets)), std::back_inserter(discovery.sources));
  }
  return discovery;
}

}  // namespace

std::size_t Batch::pairs() const {
  std::size_t count = 0;
  for (const auto& [group, topics] : groups) count += topics.size();
  return count;
}

std::size_t Batch::all_queues() const {
  std::size_t count = 0;
  for (const auto& [group, topics] : groups) {
    for (const std::string& topic : topics) count += std::max(1, queues.at(topic));
  }
  return count;
}

Result<Plan> plan_survey(const RunQuery& run, const Grid& range, const Selection& selection) {
  std::vector<Scope> scopes;
  scopes.reserve(kExporters.size());
  for (const Exporter& exporter : kExporters) scopes.push_back(scope_of(exporter, selection));
  const auto found = discover(run, range, scopes, {});
  if (!found) return std::unexpected(found.error());
  const auto unusable = unusable_sources(run, range, selection);
  if (!unusable) return std::unexpected(unusable.error());
  if (found->sources.empty()) return no_exporter(*unusable, selection);
  const auto has_label = [&](const Source& source) { return source.labels.contains(selection.cluster_label); };
  if (!selection.cluster_label.empty() && std::ranges::none_of(found->sources, has_label))
    return fail(Errc::invalid_argument, "--cluster-label: no series has the label {}", selection.cluster_label);
  Plan plan{found->grid};
  for (const std::string& sentence : *unusable)
    plan.warnings.push_back(sentence + "; a cluster without another exporter is missing");
  const Grid coarse = plan.grid.coarse(kDiscoverySteps);
  for (const Cluster& cluster : find_clusters(found->sources, coarse, selection.cluster_label)) {
    auto empty = empty_batch(run, cluster, plan.grid, selection);
    if (!empty) return std::unexpected(empty.error());
    const auto queues = look_up(run, empty->scope.queues(), coarse);
    if (!queues) plan.warnings.push_back(fmt::format("{}: no queue counts: {}", cluster.name, queues.error().message));
    const Scope& scope = empty->scope;
    const auto mixed = in_several_clusters(run, scope, scope.disagreeing_commits(), scope.group_label(), coarse);
    if (!mixed) return std::unexpected(mixed.error());
    if (!mixed->empty())
      plan.warnings.push_back(cluster.name + " has the series of several clusters; pass --cluster-label");
    add_batches(cluster, *empty, skipped_groups(cluster, *mixed, selection),
                queues_by_topic(queues.value_or(Matrix()), *cluster.exporter), plan);
  }
  return plan;
}

Result<std::vector<Batch>> clusters_with_topics(const RunQuery& run, const Grid& range, const Selection& selection,
                                                bool is_kafka, const Names& topics) {
  std::vector<Scope> scopes;
  for (const Exporter& exporter : kExporters) {
    if (exporter.is_kafka == is_kafka) scopes.push_back(scope_of(exporter, selection));
  }
  auto found = discover(run, range, scopes, topics);
  if (!found) return std::unexpected(found.error());
  std::vector<Batch> batches;
  const Grid coarse = found->grid.coarse(kDiscoverySteps);
  for (const Cluster& cluster : find_clusters(found->sources, coarse, "")) {
    // A load without one of the topics would understate the cost.
    if (cluster.groups.begin()->second != topics) continue;
    auto batch = empty_batch(run, cluster, found->grid, selection);
    if (!batch) return std::unexpected(batch.error());
    const Scope& scope = batch->scope;
    const auto mixed =
        in_several_clusters(run, scope, scope.disagreeing_end_offsets(topics), scope.exporter->topic_label, coarse);
    if (!mixed) return std::unexpected(mixed.error());
    if (!mixed->empty()) {
      return fail(Errc::already_exists, "several clusters have the topic {}; pass --selector with a label of this one",
                  *mixed->begin());
    }
    batches.push_back(std::move(*batch));
  }
  return batches;
}

std::string selector_option(const Batch& batch) {
  const std::string& chosen = batch.scope.selector;
  const std::string matchers = selector_text(batch.identity);
  return "--selector " + as_shell_word(chosen.empty() ? matchers : chosen + "," + matchers);
}

}  // namespace gantry::survey
