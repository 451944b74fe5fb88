#include "cli/lag_list.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <cmath>
#include <map>

#include "base/escape.h"
#include "base/json_members.h"
#include "base/words.h"

namespace gantry::cli {
namespace {

using exporter::Figure;
using exporter::GroupList;
using exporter::GroupRow;
using exporter::LagRow;
using exporter::LagTrend;
using ListCells = std::vector<std::string>;

constexpr std::size_t kNamesShownMax = 3;
constexpr std::size_t kReasonsShownMax = 10;  // Of each kind. JSON has all of them.

boost::json::value rounded_or_null(std::optional<double> number) {
  return number ? boost::json::value(std::round(*number * 1'000) / 1'000) : boost::json::value(nullptr);
}

void add_lag_fields(const Figure& lag, boost::json::object& object) {
  object["lag"] = or_null(lag.exact());
  object["lag_at_least"] = or_null(lag.at_least);
  object["certainty"] = to_string(lag.certainty());
}

boost::json::object lag_row_json(const char* kind, const LagRow& row, const ListStyle& style) {
  boost::json::object object{{kind, row.name}};
  add_lag_fields(row.lag, object);
  object["oldest_age_ms"] = or_null(row.oldest_age_ms.exact());
  object["oldest_age_at_least_ms"] = or_null(row.oldest_age_ms.at_least);
  object["never_committed"] = row.never_committed;
  if (style.with_trends) add_trend(row.trend, object);
  object["unknown"] = boost::json::array(row.unknown.begin(), row.unknown.end());
  object["estimates"] = boost::json::array(row.estimates.begin(), row.estimates.end());
  return object;
}

// The two largest units, such as "3m20s".
std::string short_duration(double seconds) {
  constexpr double kSecondsMax = 1e12;
  if (seconds > 0 && seconds < 10) return fmt::format("{:.1f}s", seconds);
  const auto whole = static_cast<std::int64_t>(std::round(std::min(seconds, kSecondsMax)));
  if (whole < 60) return fmt::format("{}s", whole);
  if (whole < 3'600) return fmt::format("{}m{:02}s", whole / 60, whole % 60);
  if (whole < 86'400) return fmt::format("{}h{:02}m", whole / 3'600, whole / 60 % 60);
  return fmt::format("{}d{:02}h", whole / 86'400, whole / 3'600 % 24);
}

std::string lag_cell(const Figure& lag, bool is_estimate) {
  if (!lag.at_least) return "unknown";
  if (const auto exact = lag.exact()) return fmt::format("{}{}", is_estimate ? "~" : "", *exact);
  return fmt::format(">={}", *lag.at_least);
}

std::string wait_cell(const Figure& age_ms) {
  if (const auto exact = age_ms.exact()) return short_duration(static_cast<double>(*exact) / 1'000);
  if (age_ms.at_least.value_or(0) == 0) return "unknown";
  return ">=" + short_duration(static_cast<double>(age_ms.at_least.value_or(0)) / 1'000);
}

std::string count_cell(std::optional<std::int64_t> count) { return count ? std::to_string(*count) : "-"; }

std::string rate_cell(std::optional<double> per_s) {
  return per_s ? fmt::format("{:.{}f}", *per_s, *per_s > 0 && *per_s < 0.1 ? 3 : 1) : "-";
}

std::string catch_up_cell(const LagTrend& trend) {
  if (trend.catch_up_s) return short_duration(*trend.catch_up_s);
  if (!trend.out_per_s) return "-";
  return trend.is_growing ? "growing" : "steady";
}

std::string first_names(std::vector<std::string_view> names, std::string_view separator) {
  const std::size_t hidden = names.size() - std::min(names.size(), kNamesShownMax);
  names.resize(names.size() - hidden);
  return fmt::format("{}{}", fmt::join(names, separator), hidden > 0 ? fmt::format(" and {} more", hidden) : "");
}

std::string topics_cell(const GroupRow& group) {
  std::vector<std::string_view> names;
  names.reserve(group.topics.size());
  for (const LagRow& topic : group.topics) names.emplace_back(topic.name);
  std::ranges::sort(names);
  return names.empty() ? "-" : first_names(std::move(names), ",");
}

std::string note_cell(const GroupRow& group) {
  if (group.broadcasts) return "broadcasts";
  if (group.is_unused()) return "no topics";
  std::vector<std::string> notes;
  if (group.consumers == 0) notes.emplace_back("no consumers");
  if (group.never_committed) notes.emplace_back("never committed");
  std::vector<std::string_view> left, without_commits;
  for (const LagRow& topic : group.topics) {
    if (topic.is_left) left.emplace_back(topic.name);
    if (topic.never_committed && !group.never_committed) without_commits.emplace_back(topic.name);
  }
  if (!left.empty()) notes.push_back("left " + first_names(std::move(left), ","));
  if (!without_commits.empty()) notes.push_back("never committed in " + first_names(std::move(without_commits), ","));
  return fmt::format("{}", fmt::join(notes, "; "));
}

ListCells figure_headings(const ListStyle& style) {
  ListCells cells{"LAG", "OLDEST WAIT"};
  if (style.with_trends) cells.insert(cells.end(), {"IN/S", "OUT/S", "CATCH UP"});
  cells.emplace_back("CONSUMERS");
  if (style.with_retries) cells.emplace_back("RETRY");
  return cells;
}

// `group` is null for a topic's row.
ListCells figure_cells(const LagRow& row, const GroupRow* group, const ListStyle& style) {
  ListCells cells{lag_cell(row.lag, !row.estimates.empty()), wait_cell(row.oldest_age_ms)};
  if (row.broadcasts || (group != nullptr && group->is_unused())) cells = {"-", "-"};
  if (style.with_trends)
    cells.insert(cells.end(),
                 {rate_cell(row.trend.in_per_s), rate_cell(row.trend.out_per_s), catch_up_cell(row.trend)});
  cells.push_back(group != nullptr ? count_cell(group->consumers) : "");
  if (style.with_retries) cells.push_back(group != nullptr ? count_cell(group->retry) : "");
  return cells;
}

ListCells list_row(std::string name, ListCells figures, ListCells texts) {
  ListCells row{std::move(name)};
  std::ranges::move(figures, std::back_inserter(row));
  std::ranges::move(texts, std::back_inserter(row));
  return row;
}

// Figures are right aligned even if they have a mark or a unit.
std::string list_table(const std::vector<ListCells>& rows, const ListStyle& style) {
  std::vector<Align> alignment(1 + figure_headings(style).size(), Align::right);
  alignment.front() = Align::left;
  return to_table(rows, std::move(alignment));
}

std::string table_of_topics(const GroupRow& group, const ListStyle& style) {
  std::vector<ListCells> rows{list_row("TOPIC", figure_headings(style), {"NOTE"})};
  for (const LagRow& topic : group.topics)
    rows.push_back(list_row(topic.name, figure_cells(topic, nullptr, style), {}));
  rows.push_back(list_row("(total)", figure_cells(group, &group, style), {note_cell(group)}));
  return list_table(rows, style);
}

std::string table_of_groups(const GroupList& list, const ListStyle& style) {
  std::vector<ListCells> rows{list_row("GROUP", figure_headings(style), {"NOTE", "TOPICS"})};
  for (const GroupRow& group : list.groups)
    rows.push_back(list_row(group.name, figure_cells(group, &group, style), {note_cell(group), topics_cell(group)}));
  const bool is_estimate = std::ranges::any_of(list.groups, [](const GroupRow& it) { return !it.estimates.empty(); });
  return fmt::format("{}\n{}, total lag {}\n", list_table(rows, style), plural(std::ssize(list.groups), "group"),
                     lag_cell(exporter::total_lag(list), is_estimate));
}

// One line for each reason, since a lost broker gives the same one to all groups.
std::string reason_lines(const GroupList& list, std::string_view kind, std::set<std::string> LagRow::* reasons) {
  std::map<std::string_view, std::vector<std::string_view>> groups_by_reason;
  for (const GroupRow& group : list.groups) {
    if (group.broadcasts) continue;
    for (const std::string& reason : group.*reasons) groups_by_reason[reason].emplace_back(group.name);
  }
  std::string text;
  std::size_t shown = 0;
  for (const auto& [reason, groups] : groups_by_reason) {
    if (shown == kReasonsShownMax)
      return text + fmt::format("{}: {} more; -o json has all\n", kind, groups_by_reason.size() - shown);
    text += escape_line(fmt::format("{}: {}: {}", kind, first_names(groups, ", "), reason)) + "\n";
    ++shown;
  }
  return text;
}

}  // namespace

void add_trend(const LagTrend& trend, boost::json::object& object) {
  object["in_per_second"] = rounded_or_null(trend.in_per_s);
  object["out_per_second"] = rounded_or_null(trend.out_per_s);
  object["catch_up_seconds"] = rounded_or_null(trend.catch_up_s);
  object["growing"] = trend.out_per_s ? boost::json::value(trend.is_growing) : boost::json::value(nullptr);
}

void add_trend_cells(const LagTrend& trend, boost::json::object& object) {
  object["in_per_second"] = rate_cell(trend.in_per_s);
  object["out_per_second"] = rate_cell(trend.out_per_s);
  object["catch_up"] = catch_up_cell(trend);
}

boost::json::object group_list_json(const GroupList& list, const ListStyle& style) {
  boost::json::array groups;
  for (const GroupRow& group : list.groups) {
    boost::json::object object = lag_row_json("group", group, style);
    object["consumers"] = or_null(group.consumers);
    object["retry"] = or_null(group.retry);
    object["broadcasts"] = group.broadcasts;
    boost::json::array& topics = object["topics"].emplace_array();
    for (const LagRow& topic : group.topics) {
      topics.push_back(lag_row_json("topic", topic, style));
      topics.back().as_object()["left"] = topic.is_left;
    }
    groups.push_back(std::move(object));
  }
  boost::json::object document;
  add_lag_fields(exporter::total_lag(list), document);
  document["unknown"] = boost::json::array(list.unknown.begin(), list.unknown.end());
  document["groups"] = std::move(groups);
  return document;
}

std::string group_list_text(const GroupList& list, const ListStyle& style) {
  std::string text = style.by_topic ? table_of_topics(list.groups.front(), style) : table_of_groups(list, style);
  for (const std::string& reason : list.unknown) text += "groups may be missing: " + escape_line(reason) + "\n";
  return text + reason_lines(list, "unknown", &LagRow::unknown) + reason_lines(list, "estimate", &LagRow::estimates);
}

void print_group_list(const GroupList& list, const ListStyle& style, Format format) {
  if (format == Format::table) return print(group_list_text(list, style));
  print_object(group_list_json(list, style), format);
}

}  // namespace gantry::cli
