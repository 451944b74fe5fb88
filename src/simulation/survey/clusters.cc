#include "survey/clusters.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <tuple>

namespace gantry::survey {
namespace {

constexpr double kScrapeSkewSeconds = 900;   // between two exporters' readings of one offset, or a dead one's
constexpr double kSuccessorRateFactor = 10;  // how much faster offsets may have moved while no exporter ran

struct Merged {
  std::vector<const Source*> sources;
  std::map<GroupAndTopic, Values> offsets;
};

struct Votes {
  int agree = 0;
  int disagree = 0;

  void add(bool agrees) { ++(agrees ? agree : disagree); }
  int lead() const { return agree - disagree; }
};

bool is_recorded(double value) { return !std::isnan(value); }

// The distance from the point before `point` to that point; 0 if it is unknown.
double move_to(const Values& values, std::size_t point) {
  if (point == 0 || point >= values.size()) return 0;
  const double move = std::abs(values[point] - values[point - 1]);
  return is_recorded(move) ? move : 0;
}

// Whether `later` can be the same offset as `earlier`, from an exporter that replaced it.
bool continues(const Values& earlier, const Values& later) {
  const std::size_t first = std::ranges::find_if(later, is_recorded) - later.begin();
  std::size_t last = first;
  while (last > 0 && !is_recorded(earlier[last])) --last;
  double fastest = 0;
  for (std::size_t i = 1; i < later.size(); ++i) fastest = std::max({fastest, move_to(earlier, i), move_to(later, i)});
  const double advance = later[first] - earlier[last];
  return advance >= 0 &&
         (fastest == 0 || advance <= kSuccessorRateFactor * fastest * static_cast<double>(first - last));
}

// Above 0 if the source records this cluster, and higher for stronger evidence.
int agreement(const Merged& cluster, const Source& source, const Grid& grid) {
  const double skew_steps = kScrapeSkewSeconds / grid.step_s();
  Votes moving, idle, successive;
  for (const auto& [key, values] : source.offsets) {
    const auto found = cluster.offsets.find(key);
    if (found == cluster.offsets.end()) continue;
    const Values& known = found->second;
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (!is_recorded(values[i]) || !is_recorded(known[i])) continue;
      const double move =
          std::max({move_to(values, i), move_to(values, i + 1), move_to(known, i), move_to(known, i + 1)});
      (move > 0 ? moving : idle).add(std::abs(values[i] - known[i]) <= move * skew_steps);
    }
    successive.add(continues(known, values));
  }
  // Idle groups have the same offset in many clusters, so they decide only if nothing moves.
  if (moving.agree + moving.disagree > 0) return moving.lead();
  return idle.agree + idle.disagree > 0 ? idle.lead() : successive.lead();
}

void add_source(Merged& cluster, const Source& source) {
  cluster.sources.push_back(&source);
  for (const auto& [key, values] : source.offsets) {
    Values& known = cluster.offsets.try_emplace(key, values).first->second;
    std::ranges::transform(known, values, known.begin(), [](double a, double b) { return std::fmax(a, b); });
  }
}

std::set<std::size_t> recorded_points(const Source& source) {
  std::set<std::size_t> points;
  for (const auto& [key, values] : source.offsets) {
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (is_recorded(values[i])) points.insert(i);
    }
  }
  return points;
}

std::vector<Merged> merge_sources(const std::vector<Source>& sources, const Grid& grid, const std::string& label) {
  std::multimap<std::size_t, const Source*> by_start;
  for (const Source& source : sources) by_start.emplace(*recorded_points(source).begin(), &source);
  std::vector<Merged> clusters;
  for (const auto& [start, source] : by_start) {
    Merged* best = nullptr;
    int best_agreement = 0;
    for (Merged& cluster : clusters) {
      const Source& first = *cluster.sources.front();
      if (first.exporter->is_kafka != source->exporter->is_kafka) continue;
      if (label_of(first.labels, label) != label_of(source->labels, label)) continue;
      if (const int votes = agreement(cluster, *source, grid); votes > best_agreement) {
        best = &cluster;
        best_agreement = votes;
      }
    }
    add_source(best != nullptr ? *best : clusters.emplace_back(), *source);
  }
  return clusters;
}

const Exporter* longest_record(const Merged& cluster) {
  std::map<const Exporter*, std::set<std::size_t>> points;
  for (const Source* source : cluster.sources) points[source->exporter].merge(recorded_points(*source));
  return std::ranges::max_element(points, {}, [](const auto& one) { return one.second.size(); })->first;
}

// Labels that users choose come before those that change with each pod.
std::size_t rank_of(std::string_view label, std::string_view cluster_label) {
  const std::array<std::string_view, 7> preferred = {cluster_label, "cluster",   "cluster_name", "env",
                                                     "environment", "namespace", "job"};
  if (label == "instance" || label == "pod") return preferred.size() + 1;
  return std::ranges::find(preferred, label) - preferred.begin();
}

// A single label if one is enough, because that also covers exporters that lived too briefly to be found.
Matchers matchers_of(const std::vector<const Source*>& own, const std::vector<const Source*>& others,
                     const std::string& cluster_label) {
  if (others.empty()) return {};
  Matchers all;
  for (const auto* sources : {&own, &others}) {
    for (const Source* source : *sources) {
      for (const auto& [label, value] : source->labels) all.try_emplace(label);
    }
  }
  std::set<std::tuple<bool, std::size_t, std::size_t, std::string>> sufficient;
  for (auto& entry : all) {
    for (const Source* source : own) entry.second.insert(label_of(source->labels, entry.first));
    const auto matches = [&](const Source* other) {
      return entry.second.contains(label_of(other->labels, entry.first));
    };
    if (std::ranges::none_of(others, matches))
      sufficient.emplace(!is_plain_label(entry.first), entry.second.size(), rank_of(entry.first, cluster_label),
                         entry.first);
  }
  return sufficient.empty() ? all : Matchers{*all.find(std::get<3>(*sufficient.begin()))};
}

std::string name_of(const Cluster& cluster, const Labels& labels, const std::string& cluster_label) {
  if (std::string name = label_of(labels, cluster_label); !name.empty()) return name;
  for (const char* label : {"cluster", "cluster_name"}) {
    if (cluster.matchers.empty() && labels.contains(label)) return label_of(labels, label);
  }
  std::vector<std::string> values;
  // Where other exporters record Kafka clusters too, "kafka" would name none of them.
  const bool needs_identity = cluster.matchers.empty() && cluster.exporter->is_kafka;
  for (const auto& [label, allowed] : needs_identity ? cluster.identity : cluster.matchers) {
    if (!allowed.rbegin()->empty()) values.push_back(*allowed.rbegin());
  }
  if (values.empty()) return cluster.exporter->is_kafka ? "kafka" : "rocketmq";
  return fmt::format("{}", fmt::join(values, "/"));
}

Names idle_groups_of(const std::vector<const Source*>& sources) {
  std::map<GroupAndTopic, std::set<double>> offsets;
  std::map<std::string, std::set<std::size_t>> points;
  for (const Source* source : sources) {
    for (const auto& [key, values] : source->offsets) {
      for (std::size_t i = 0; i < values.size(); ++i) {
        if (!is_recorded(values[i])) continue;
        offsets[key].insert(values[i]);
        points[key.first].insert(i);
      }
    }
  }
  Names idle;
  for (const auto& [group, own_points] : points) {
    if (own_points.size() > 1) idle.insert(group);
  }
  for (const auto& [key, distinct] : offsets) {
    if (distinct.size() > 1) idle.erase(key.first);
  }
  return idle;
}

}  // namespace

std::vector<Source> sources_of(const Exporter& exporter, Matrix offsets) {
  std::map<Labels, Source> by_labels;
  for (auto& [all_labels, values] : offsets) {
    if (std::ranges::none_of(values, is_recorded)) continue;
    Scope scope{&exporter, ""};
    scope.has_exported_group = all_labels.contains(fmt::format("exported_{}", exporter.group_label));
    const std::string group_label = scope.group_label();
    Labels labels = all_labels;
    std::erase_if(labels,
                  [&](const auto& one) { return one.first == group_label || one.first == exporter.topic_label; });
    Source& source =
        by_labels.try_emplace(labels, Source{&exporter, labels, {}, scope.has_exported_group}).first->second;
    source.offsets[{label_of(all_labels, group_label), label_of(all_labels, exporter.topic_label)}] = std::move(values);
  }
  std::vector<Source> sources;
  sources.reserve(by_labels.size());
  for (auto& [labels, source] : by_labels) sources.push_back(std::move(source));
  return sources;
}

std::vector<Cluster> find_clusters(const std::vector<Source>& sources, const Grid& grid,
                                   const std::string& cluster_label) {
  std::vector<Cluster> clusters;
  std::map<std::string, int> name_uses;
  for (const Merged& merged : merge_sources(sources, grid, cluster_label)) {
    Cluster& cluster = clusters.emplace_back();
    cluster.exporter = longest_record(merged);
    std::vector<const Source*> own, others, all_others;
    for (const Source& source : sources) {
      const bool is_own = std::ranges::count(merged.sources, &source) > 0;
      if (source.exporter == cluster.exporter) (is_own ? own : others).push_back(&source);
      if (!is_own && source.exporter->is_kafka == cluster.exporter->is_kafka) all_others.push_back(&source);
    }
    for (const Source* source : own) {
      for (const auto& [key, values] : source->offsets) cluster.groups[key.first].insert(key.second);
    }
    cluster.idle_groups = idle_groups_of(own);
    cluster.has_exported_group = own.back()->has_exported_group;
    cluster.matchers = matchers_of(own, others, cluster_label);
    cluster.identity = matchers_of(own, all_others, cluster_label);
    cluster.name = name_of(cluster, own.front()->labels, cluster_label);
    if (const int uses = ++name_uses[cluster.name]; uses > 1) cluster.name += fmt::format(" ({})", uses);
  }
  return clusters;
}

}  // namespace gantry::survey
