#include "exporter/list/group_list.h"

#include <algorithm>
#include <limits>
#include <map>
#include <tuple>

namespace gantry::exporter {
namespace {

std::int64_t saturating_sum(std::int64_t first, std::int64_t second) {
  std::int64_t sum = 0;
  return __builtin_add_overflow(first, second, &sum) ? std::numeric_limits<std::int64_t>::max() : sum;
}

std::int64_t larger_of(std::int64_t first, std::int64_t second) { return std::max(first, second); }

void merge_figure(Figure& all, const Figure& part, std::int64_t (*merge)(std::int64_t, std::int64_t)) {
  all.is_complete = all.is_complete && part.exact().has_value();
  if (part.at_least) all.at_least = merge(all.at_least.value_or(0), *part.at_least);
}

void add_end_offset(std::optional<std::int64_t>& sum, std::optional<std::int64_t> part) {
  sum = sum && part ? std::optional(saturating_sum(*sum, *part)) : std::nullopt;
}

bool has_no_lag(const GroupRow& group) { return group.is_unused() || group.broadcasts; }

// Rows with the larger key come first.
auto urgency_of(const LagRow& row, bool may_have_lag) {
  return std::tuple(row.oldest_age_ms.at_least.value_or(0), row.lag.at_least.value_or(0),
                    may_have_lag && !row.lag.exact(), may_have_lag);
}

template <class Row, class Urgency>
void sort_rows(std::vector<Row>& rows, Urgency urgency) {
  std::ranges::sort(rows, {}, &Row::name);
  std::ranges::stable_sort(rows, std::greater(), urgency);
}

template <class Row>
std::map<std::string_view, const Row*> rows_by_name(const std::vector<Row>& rows) {
  std::map<std::string_view, const Row*> found;
  for (const Row& row : rows) found[row.name] = &row;
  return found;
}

}  // namespace

lag::Certainty Figure::certainty() const {
  if (!at_least) return lag::Certainty::unknown;
  return is_complete ? lag::Certainty::complete : lag::Certainty::lower_bound;
}

LagRow to_row(std::string name, const lag::LagReading& reading) {
  const lag::LagReading& known = reading.known_part ? *reading.known_part : reading;
  const bool is_complete = reading.certainty() == lag::Certainty::complete;
  LagRow row{std::move(name), {known.lag, is_complete}, {known.oldest_age_ms, is_complete}};
  row.broadcasts = reading.broadcasting;
  row.estimates.insert(reading.estimates.begin(), reading.estimates.end());
  if (!reading.queues.empty() && !is_scan_unfinished(reading)) row.end_offset = 0;
  for (const lag::QueueReading& queue : reading.queues) add_end_offset(row.end_offset, queue.broker_offset);

  // The other reasons concern figures that the list does not have.
  if (!row.lag.exact() || !row.oldest_age_ms.exact() || !reading.consumers || reading.omits_held_messages())
    row.unknown.insert(reading.unknown.begin(), reading.unknown.end());
  for (const lag::Gap& gap : reading.gaps) {
    row.unknown.insert(gap.reason);
    row.estimates.erase(gap.reason);
  }
  if (!row.lag.at_least && row.unknown.empty()) row.unknown.insert("the brokers did not give the group's lag in time");
  return row;
}

GroupRow to_group_row(std::string name, std::vector<LagRow> topics, std::set<std::string> unknown) {
  GroupRow group;
  group.name = std::move(name);
  group.lag.is_complete = group.oldest_age_ms.is_complete = unknown.empty();
  group.unknown = std::move(unknown);
  group.end_offset = 0;
  for (const LagRow& topic : topics) {
    merge_figure(group.lag, topic.lag, saturating_sum);
    merge_figure(group.oldest_age_ms, topic.oldest_age_ms, larger_of);
    add_end_offset(group.end_offset, topic.end_offset);
    group.broadcasts = group.broadcasts || topic.broadcasts;
    group.unknown.insert(topic.unknown.begin(), topic.unknown.end());
    group.estimates.insert(topic.estimates.begin(), topic.estimates.end());
  }
  group.topics = std::move(topics);
  return group;
}

void sort_by_wait(GroupList& list) {
  sort_rows(list.groups, [](const GroupRow& group) { return urgency_of(group, !has_no_lag(group)); });
  for (GroupRow& group : list.groups)
    sort_rows(group.topics, [](const LagRow& topic) { return urgency_of(topic, !topic.broadcasts); });
}

Figure total_lag(const GroupList& list) {
  Figure total{std::nullopt, list.unknown.empty()};
  for (const GroupRow& group : list.groups) {
    if (!has_no_lag(group)) merge_figure(total, group.lag, saturating_sum);
  }
  const bool has_broadcasters = std::ranges::any_of(list.groups, &GroupRow::broadcasts);
  if (!total.at_least && total.is_complete && !has_broadcasters) total.at_least = 0;
  return total;
}

LagTrend trend_between(const LagRow& before, const LagRow& after, std::chrono::duration<double> elapsed) {
  const bool is_known = before.lag.exact() && after.lag.exact() && before.end_offset && after.end_offset;
  // An end offset steps back when its topic is recreated, or after a failover.
  if (!is_known || *after.end_offset < *before.end_offset || elapsed.count() <= 0) return {};
  const auto arrived = static_cast<double>(*after.end_offset - *before.end_offset);
  const auto drained = static_cast<double>(*before.lag.at_least - *after.lag.at_least);
  LagTrend trend;
  trend.in_per_s = arrived / elapsed.count();
  if (arrived + drained < 0) return trend;  // The group's offsets were reset.
  trend.out_per_s = (arrived + drained) / elapsed.count();
  if (after.lag.at_least == 0) {
    trend.catch_up_s = 0;
  } else if (drained > 0) {
    trend.catch_up_s = static_cast<double>(*after.lag.at_least) / drained * elapsed.count();
  }
  return trend;
}

void add_trends(const GroupList& before, GroupList& after) {
  const std::chrono::duration<double> elapsed = after.read_at - before.read_at;
  const auto earlier_groups = rows_by_name(before.groups);
  for (GroupRow& group : after.groups) {
    const auto earlier = earlier_groups.find(group.name);
    if (earlier == earlier_groups.end()) continue;
    const auto earlier_topics = rows_by_name(earlier->second->topics);
    bool has_same_topics = earlier_topics.size() == group.topics.size();
    for (LagRow& topic : group.topics) {
      const auto found = earlier_topics.find(topic.name);
      if (found != earlier_topics.end()) topic.trend = trend_between(*found->second, topic, elapsed);
      has_same_topics = has_same_topics && topic.trend.in_per_s.has_value();
    }
    if (!has_same_topics) continue;
    group.trend = trend_between(*earlier->second, group, elapsed);
    const auto was_reset = [](const LagRow& topic) { return !topic.trend.out_per_s; };
    if (std::ranges::any_of(group.topics, was_reset)) group.trend.out_per_s = group.trend.catch_up_s = std::nullopt;
  }
}

}  // namespace gantry::exporter
