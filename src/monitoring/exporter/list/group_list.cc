#include "exporter/list/group_list.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "base/saturating_sum.h"

namespace gantry::exporter {
namespace {

// Most consumers commit this often, so their lag rises and falls by that time's messages.
constexpr double kCommitIntervalS = 5;
constexpr std::int64_t kUsualWaitMaxMs = 6'000;  // With the time that a commit takes.
constexpr std::int64_t kAbandonedAfterMs = std::chrono::milliseconds(std::chrono::days(1)).count();

std::int64_t larger_of(std::int64_t first, std::int64_t second) { return std::max(first, second); }

void merge_figure(Figure& all, const Figure& part, std::int64_t (*merge)(std::int64_t, std::int64_t)) {
  all.is_complete = all.is_complete && part.exact().has_value();
  if (!part.at_least) return;
  const std::int64_t likely = merge(all.likely().value_or(0), part.likely().value_or(0));
  all.at_least = merge(all.at_least.value_or(0), *part.at_least);
  all.unconfirmed = likely - *all.at_least;
}

void add_end_offset(std::optional<std::int64_t>& sum, std::optional<std::int64_t> part) {
  sum = sum && part ? std::optional(saturating_sum(*sum, *part)) : std::nullopt;
}

bool has_no_lag(const GroupRow& group) { return group.is_unused() || group.broadcasts; }

// Rows with the larger key come first.
auto urgency_of(const LagRow& row, bool may_have_lag) {
  return std::tuple(row.oldest_age_ms.likely().value_or(0), row.lag.likely().value_or(0),
                    may_have_lag && !row.lag.exact(), may_have_lag);
}

// The longest wait that shows the group to be behind, or 0.
std::int64_t real_wait_ms(const GroupRow& group) {
  std::int64_t longest = 0;
  for (const LagRow& topic : group.topics) {
    if (!topic.is_left && !topic.never_committed) longest = std::max(longest, topic.oldest_age_ms.likely().value_or(0));
  }
  const bool is_behind = group.consumers == 0 ? longest < kAbandonedAfterMs : longest > kUsualWaitMaxMs;
  return is_behind ? longest : 0;
}

bool has_grown(const LagRow& after, double rise, double out_per_s) {
  if (after.consumers == 0) return rise > 0;
  const auto wait_ms = after.oldest_age_ms.exact();
  return rise > out_per_s * kCommitIntervalS && (!wait_ms || *wait_ms > kUsualWaitMaxMs);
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

std::optional<std::int64_t> Figure::likely() const {
  return at_least ? std::optional(*at_least + unconfirmed) : std::nullopt;
}

lag::Certainty Figure::certainty() const {
  if (!at_least) return lag::Certainty::unknown;
  return is_complete ? lag::Certainty::complete : lag::Certainty::lower_bound;
}

LagRow to_row(std::string name, const lag::LagReading& reading) {
  const lag::LagReading& known = reading.known_part ? *reading.known_part : reading;
  const bool is_complete = reading.certainty() == lag::Certainty::complete;
  LagRow row{std::move(name), {reading.lag_at_least(), is_complete, known.unconfirmed}};
  row.oldest_age_ms = {known.oldest_age_ms, is_complete};
  if (known.oldest_age_ms && known.confirmed_age_ms)
    row.oldest_age_ms = {known.confirmed_age_ms, is_complete, *known.oldest_age_ms - *known.confirmed_age_ms};
  row.consumers = reading.consumers;
  row.broadcasts = reading.broadcasting;
  row.never_committed = reading.never_committed;
  row.is_left = reading.has_left_topic;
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
  const auto is_new_or_empty = [](const LagRow& topic) { return topic.never_committed || topic.end_offset == 0; };
  group.never_committed =
      std::ranges::any_of(topics, &LagRow::never_committed) && std::ranges::all_of(topics, is_new_or_empty);
  group.topics = std::move(topics);
  return group;
}

void sort_by_wait(GroupList& list) {
  for (GroupRow& group : list.groups) {
    // A RocketMQ broker lists only the members that consume one of its topics.
    for (LagRow& topic : group.topics) topic.is_left = topic.is_left || (group.consumers > 0 && topic.consumers == 0);
    sort_rows(group.topics, [](const LagRow& topic) { return urgency_of(topic, !topic.broadcasts); });
  }
  sort_rows(list.groups, [](const GroupRow& group) {
    return std::pair(real_wait_ms(group), urgency_of(group, !has_no_lag(group)));
  });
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
  const std::int64_t lag = after.lag.likely().value_or(0);
  const auto drained = static_cast<double>(before.lag.likely().value_or(0) - lag);
  LagTrend trend;
  trend.in_per_s = arrived / elapsed.count();
  if (arrived + drained < 0) return trend;  // The group's offsets were reset.
  trend.out_per_s = (arrived + drained) / elapsed.count();
  trend.is_growing = has_grown(after, -drained, *trend.out_per_s);
  if (lag == 0) {
    trend.catch_up_s = 0;
  } else if (drained > 0) {
    trend.catch_up_s = static_cast<double>(lag) / drained * elapsed.count();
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
    // A topic that the group has left only ever grows.
    const auto grows = [](const LagRow& topic) { return topic.trend.is_growing && !topic.is_left; };
    group.trend.is_growing = group.trend.is_growing && std::ranges::any_of(group.topics, grows);
    if (std::ranges::any_of(group.topics, was_reset)) group.trend.out_per_s = group.trend.catch_up_s = std::nullopt;
  }
}

}  // namespace gantry::exporter
