#include "survey/queries.h"

#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>

namespace gantry::survey {
namespace {

// A retry arrives after a delay that is meant, and is no new load.
constexpr std::string_view kWithoutRetries = R"(topic!~"%(RETRY|DLQ)%.*")";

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

std::string matcher(std::string_view label, const Names& values) {
  return fmt::format("{}=~{}", label, alternatives(values));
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
    selector = allowing_absence(selector, exporter.group_label);
  if (!selector.empty()) matchers.push_back(std::move(selector));
  return fmt::format("{}{{{}}}", metric, fmt::join(matchers, ","));
}

std::string sum_of_parts(const Scope& scope, std::string_view labels, std::string_view expression) {
  return fmt::format("sum by ({0}) (max by ({0}, {1}) ({2}))", labels, scope.exporter->part_label, expression);
}

}  // namespace

std::string Scope::committed(const Names& groups) const {
  // kafka_exporter's -1 for a partition without a commit adds next to nothing to the sum.
  return sum_of_parts(*this, fmt::format("{}, topic", exporter->group_label),
                      series(*this, exporter->committed, {matcher(exporter->group_label, groups)}));
}

std::string Scope::lag(const Names& groups) const {
  // The offsets are the latest exporter's. An earlier, higher lag beside them would look like late messages.
  return fmt::format("min by ({}, topic) ({})", exporter->group_label,
                     series(*this, exporter->lag, {matcher(exporter->group_label, groups)}));
}

std::string Scope::members(const Names& groups, const Grid& grid) const {
  return fmt::format("max by ({}) (max_over_time({}[{}s]))", exporter->group_label,
                     series(*this, exporter->members, {matcher(exporter->group_label, groups)}), grid.step_ms / 1'000);
}

std::string Scope::produced(const Names& topics) const {
  return sum_of_parts(*this, "topic", series(*this, exporter->produced, {matcher("topic", topics)}));
}

std::string Scope::queues() const {
  if (!exporter->is_kafka) return sum_of_parts(*this, "topic", series(*this, exporter->queues, {}));
  return fmt::format("count by (topic) (max by (topic, partition) ({}))", series(*this, exporter->produced, {}));
}

std::string Scope::arrival_rate(const Names& topics, std::int64_t window_s) const {
  // rate() takes a backward step for a restart from zero, and the return from a dip for arrivals.
  constexpr std::int64_t kDipSecondsMax = 900;
  const std::string offsets = series(*this, exporter->produced, {matcher("topic", topics)});
  return sum_of_parts(
      *this, "topic",
      fmt::format("rate({0}[{1}s]) unless resets({0}[{2}s]) > 0", offsets, window_s, 2 * window_s + kDipSecondsMax));
}

std::string Scope::committed_by_source() const {
  return fmt::format("sum without ({}) ({})", exporter->part_label, series(*this, exporter->committed, {}));
}

std::string Scope::produced_by_source(const Names& topics) const {
  return fmt::format("sum without ({}) ({})", exporter->part_label,
                     series(*this, exporter->produced, {matcher("topic", topics)}));
}

std::string Scope::presence() const { return fmt::format("count({})", series(*this, exporter->members, {})); }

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
