#include "survey/queries.h"

#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>

namespace gantry::survey {
namespace {

// A retry arrives after a delay that is meant, and is no new load.
constexpr std::string_view kWithoutRetries = R"(topic!~"%(RETRY|DLQ)%.*")";

constexpr std::int64_t kInstantStepMsMax = 60'000;

// A PromQL string with a regular expression that matches exactly these values.
std::string alternatives(const Names& values) {
  constexpr std::string_view kSpecial = R"(\.+*?()|[]{}^$)";
  std::string text;
  for (const std::string& value : values) {
    if (&value != &*values.begin()) text += '|';
    for (const char c : value) {
      if (kSpecial.contains(c)) text += R"(\\)";
      if (c == '\\' || c == '"') text += '\\';
      text += c >= 0 && c < ' ' ? fmt::format("\\x{:02x}", int{c}) : std::string(1, c);
    }
  }
  return fmt::format("\"{}\"", text);
}

// Prometheus 3 takes other names only in quotes, and Prometheus 2 rejects quotes.
std::string label_text(std::string_view label) {
  return is_plain_label(label) ? std::string(label) : fmt::format("{:?}", label);
}

std::string matcher(std::string_view label, const Names& values) {
  return fmt::format("{}=~{}", label_text(label), alternatives(values));
}

// Changes each matcher `label="x"` or `label=~"x"` of a selector so that a series without the label matches too.
std::string allowing_absence(std::string selector, std::string_view label) {
  const std::string name = fmt::format(R"((^|,)\s*{}\s*)", label), text = R"re(\s*"((?:[^"\\]|\\.)*)")re";
  RE2::GlobalReplace(&selector, name + "=~" + text, fmt::format(R"(\1{}=~"\2|")", label));
  RE2::GlobalReplace(&selector, name + "=" + text, fmt::format(R"(\1{}=~"\\\\Q\2\\\\E|")", label));
  return selector;
}

std::string series(const Scope& scope, std::string_view metric, std::vector<std::string> matchers) {
  const Exporter& exporter = *scope.exporter;
  const bool lacks_cluster = exporter.groups_lack_cluster && (metric == exporter.lag || metric == exporter.members);
  for (auto [label, values] : scope.cluster) {
    if (lacks_cluster && (label == "cluster" || label == "exported_cluster")) values.emplace();
    matchers.push_back(matcher(label, values));
  }
  if (!exporter.is_kafka && (metric == exporter.committed || metric == exporter.lag))
    matchers.emplace_back(kWithoutRetries);
  std::string selector = scope.selector;
  if (lacks_cluster) selector = allowing_absence(allowing_absence(selector, "cluster"), "exported_cluster");
  if (metric == exporter.produced || metric == exporter.queues)
    selector = allowing_absence(selector, scope.group_label());
  if (metric == exporter.members) selector = allowing_absence(selector, exporter.topic_label);
  if (metric == exporter.produced && !exporter.produced_matcher.empty())
    matchers.emplace_back(exporter.produced_matcher);
  if (!selector.empty()) matchers.push_back(std::move(selector));
  if (is_plain_label(metric)) return fmt::format("{}{{{}}}", metric, fmt::join(matchers, ","));
  // Unlike a quoted name, this form is also valid in Prometheus 2.
  matchers.insert(matchers.begin(), fmt::format("__name__={:?}", metric));
  return fmt::format("{{{}}}", fmt::join(matchers, ","));
}

std::string of_groups(const Scope& scope, std::string_view metric, const Names& groups) {
  return series(scope, metric, {matcher(scope.group_label(), groups)});
}

std::string end_offsets(const Scope& scope, const Names& topics) {
  return series(scope, scope.exporter->produced, {matcher(scope.exporter->topic_label, topics)});
}

// Series can expire between an exporter's collections, and every point of a grid with their period can miss them.
std::string latest(const std::string& series, const Grid& grid) {
  if (grid.step_ms <= kInstantStepMsMax) return series;
  return fmt::format("last_over_time({}[{}s])", series, 2 * grid.step_ms / 1'000);
}

// The window also keeps VictoriaMetrics from looking back a whole step.
std::string recent(const std::string& series) { return fmt::format("max_over_time({}[5m])", series); }

// The exporter that labels offsets with their member gives NaN for a partition without a commit. The others give -1
// or nothing, which adds next to nothing to a sum.
std::string only_commits(const Scope& scope, const std::string& offsets) {
  return scope.exporter->member_label.empty() ? offsets : offsets + " >= 0";
}

std::string group_and_topic(const Scope& scope) {
  return fmt::format("{}, {}", scope.group_label(), scope.exporter->topic_label);
}

std::string max_by_part(const Scope& scope, std::string_view labels, std::string_view expression) {
  return fmt::format("max by ({}, {}) ({})", labels, scope.exporter->part_label, expression);
}

std::string sum_of_parts(const Scope& scope, std::string_view labels, std::string_view expression) {
  return fmt::format("sum by ({}) ({})", labels, max_by_part(scope, labels, expression));
}

std::string sum_by_source(const Scope& scope, std::string offsets) {
  const Exporter& exporter = *scope.exporter;
  if (exporter.is_in_brokers) {
    // Besides the job, these are labels that no two brokers of a cluster differ in.
    const std::string cluster =
        scope.cluster_label.empty() ? "job, cluster, env, environment, namespace" : label_text(scope.cluster_label);
    return sum_of_parts(scope, fmt::format("{}, {}", group_and_topic(scope), cluster), offsets);
  }
  if (!exporter.member_label.empty())
    offsets = fmt::format("max without ({}, {}) ({})", exporter.member_label, exporter.member_details, offsets);
  return fmt::format("sum without ({}) ({})", exporter.part_label, offsets);
}

std::string most_in_whole_hour(const Scope& scope, std::string_view function) {
  return fmt::format("max({0}({1}[1h]) and {1} offset 1h)", function, series(scope, scope.exporter->produced, {}));
}

// By `label`: 1 while two series of one part's offset disagree. Replicas of a Prometheus read an offset at different
// moments, so one must be far behind the other.
std::string disagreement_of(const Scope& scope, std::string_view label, std::string_view owner,
                            std::string_view offsets) {
  return fmt::format(
      "max by ({0}) (min by ({1}, {2}) (max_over_time({3}[5m])) < bool max by ({1}, {2}) (max_over_time({3}[5m] offset "
      "15m)))",
      label, owner, scope.exporter->part_label, offsets);
}

}  // namespace

Grid Grid::coarse(std::size_t steps) const {
  const std::size_t stride = std::max<std::size_t>(1, (points - 1) / steps);
  return {time_ms((points - 1) % stride), step_ms * static_cast<std::int64_t>(stride), (points - 1) / stride + 1};
}

std::string Scope::group_label() const {
  return fmt::format("{}{}", has_exported_group ? "exported_" : "", exporter->group_label);
}

std::string Scope::committed(const Names& groups, const Grid& grid) const {
  return sum_of_parts(*this, group_and_topic(*this),
                      only_commits(*this, latest(of_groups(*this, exporter->committed, groups), grid)));
}

std::string Scope::lag(const Names& groups, const Grid& grid) const {
  if (exporter->lag.empty()) return {};
  // The offsets are the latest exporter's. An earlier, higher lag beside them would look like late messages.
  return fmt::format("min by ({}) ({})", group_and_topic(*this), latest(of_groups(*this, exporter->lag, groups), grid));
}

std::string Scope::part_progress(const Names& groups, const Grid& grid) const {
  if (exporter->part_lag.empty()) return committed(groups, grid);
  return fmt::format("min by ({}) ({})", group_and_topic(*this),
                     latest(of_groups(*this, exporter->part_lag, groups), grid));
}

std::string Scope::members(const Names& groups, const Grid& grid) const {
  const std::string all = of_groups(*this, exporter->members, groups);
  if (exporter->member_label.empty())
    return fmt::format("max by ({}) (max_over_time({}[{}s]))", group_label(), all, grid.step_ms / 1'000);
  // The partitions of a group without members belong to "unknown".
  const std::string assigned =
      series(*this, exporter->members,
             {matcher(group_label(), groups), fmt::format(R"({}!="unknown")", exporter->member_label)});
  return fmt::format("count by ({0}) (count by ({0}, {1}) ({2})) or 0 * count by ({0}) ({3})", group_label(),
                     exporter->member_label, assigned, all);
}

std::string Scope::produced(const Names& topics, const Grid& grid) const {
  return sum_of_parts(*this, exporter->topic_label, latest(end_offsets(*this, topics), grid));
}

std::string Scope::arrival_rate(const Names& topics, const Grid& grid) const {
  // rate() takes a backward step for a restart from zero, and misreads offsets that are collected once a minute.
  constexpr std::int64_t kDipSecondsMax = 900;
  const std::int64_t step_s = grid.step_ms / 1'000;
  const std::string rates = fmt::format("({0} - {0} offset {1}s) / {1} unless resets({0}[{2}s]) > 0",
                                        end_offsets(*this, topics), step_s, 2 * step_s + kDipSecondsMax);
  return fmt::format("sum({})", max_by_part(*this, exporter->topic_label, rates));
}

std::string Scope::queues() const {
  const std::string_view topic = exporter->topic_label;
  if (!exporter->is_kafka) return sum_of_parts(*this, topic, recent(series(*this, exporter->queues, {})));
  return fmt::format("count by ({}) ({})", topic,
                     max_by_part(*this, topic, recent(series(*this, exporter->produced, {}))));
}

std::string Scope::produced_by_part(const Names& topics) const {
  return max_by_part(*this, exporter->topic_label, recent(end_offsets(*this, topics)));
}

std::string Scope::committed_by_source() const {
  return sum_by_source(*this, only_commits(*this, recent(series(*this, exporter->committed, {}))));
}

std::string Scope::produced_by_source(const Names& topics) const {
  return sum_by_source(*this, recent(end_offsets(*this, topics)));
}

std::string Scope::disagreeing_commits() const {
  return disagreement_of(*this, group_label(), group_and_topic(*this), series(*this, exporter->committed, {}));
}

std::string Scope::disagreeing_end_offsets(const Names& topics) const {
  return disagreement_of(*this, exporter->topic_label, exporter->topic_label, end_offsets(*this, topics));
}

std::string Scope::hourly_samples() const { return most_in_whole_hour(*this, "count_over_time"); }
std::string Scope::hourly_changes() const { return most_in_whole_hour(*this, "changes"); }

std::string Scope::presence() const { return fmt::format("count({})", recent(series(*this, exporter->members, {}))); }

std::string Scope::presence(const Names& topics) const {
  return fmt::format("count({})", recent(end_offsets(*this, topics)));
}

std::string presence_of(const UnusableSource& source, const std::string& selector) {
  return fmt::format("count({}{{{}}})", source.metric, selector);
}

bool is_plain_label(std::string_view label) { return RE2::FullMatch(std::string(label), "[a-zA-Z_][a-zA-Z0-9_]*"); }

std::string bare_selector(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" {");
  if (first == std::string_view::npos || text.find_last_not_of(" ,}") < first) return {};
  return std::string(text.substr(first, text.find_last_not_of(" ,}") + 1 - first));
}

std::string selector_text(const Matchers& matchers) {
  std::vector<std::string> parts;
  for (const auto& [label, values] : matchers) parts.push_back(matcher(label, values));
  return fmt::format("{}", fmt::join(parts, ","));
}

std::string label_of(const Labels& labels, std::string_view name) {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string() : found->second;
}

}  // namespace gantry::survey
