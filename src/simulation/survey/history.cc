#include "survey/history.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "survey/collections.h"
#include "survey/offsets.h"
#include "survey/waits.h"

namespace gantry::survey {
namespace {

constexpr double kNotCovered = std::numeric_limits<double>::quiet_NaN();
constexpr double kLeftAfterSeconds = 86'400;  // without a commit; or half of a shorter history
constexpr double kDominantTopicShare = 0.9;

// The exporter's lag is better than the difference of two sums: both of its offsets are from one moment, and it leaves
// out partitions without a commit.
Values lag_of(const TopicHistory& topic, const Grid& grid) {
  Values lag = topic.lag;
  lag.resize(grid.points, kNotCovered);
  bridge_gaps(lag, grid);
  for (std::size_t i = 0; i < lag.size(); ++i) {
    if (std::isnan(lag[i])) lag[i] = topic.produced[i] - topic.committed[i];
  }
  bridge_gaps(lag, grid);
  lag.pop_back();
  for (double& value : lag) value = value > 0 ? value : 0;
  return lag;
}

Flow flow_in(const TopicHistory& recorded, const GroupHistory& history) {
  const Grid& grid = history.grid;
  Flow flow{messages_by_step(recorded.produced, grid), messages_by_step(recorded.committed, grid),
            lag_of(recorded, grid)};
  const Values collections = collections_by_step(flow.arrived, grid, history.cycle_max_s);
  even_out_collections(flow.arrived, collections);
  even_out_collections(flow.consumed, collections);
  return flow;
}

// The steps in which the group read the topic. Exporters go on serving the offsets of a topic that a group has left.
struct Span {
  std::size_t first = 0;
  std::size_t end = 0;
  bool is_left = false;
};

// A group has left a topic only if it went on to commit in another one. Otherwise it is stuck, and its messages wait.
Span span_of(const Flow& topic, std::size_t group_commits_end, const Grid& grid) {
  const std::size_t steps = topic.consumed.size(), own_end = commits_end(topic);
  Span span{steps, 0};
  for (std::size_t i = 0; i < steps; ++i) {
    if (std::isnan(topic.consumed[i])) continue;
    span.first = std::min(span.first, i);
    span.end = i + 1;
  }
  const std::size_t steps_min = own_end == 0 ? 0 : std::min(steps / 2, grid.steps_in(kLeftAfterSeconds));
  span.is_left = group_commits_end > own_end + steps_min && sum_of(std::span(topic.arrived).subspan(own_end)) > 0;
  if (span.is_left) span.end = own_end;
  return span;
}

// Returns the steps in which any topic was read. A step in which one of them is unknown gets no members.
std::vector<bool> add_topics(const GroupHistory& history, GroupFlow& flow) {
  std::map<std::string, Flow> topics;
  std::size_t group_commits_end = 0;
  for (const auto& [name, recorded] : history.topics) {
    if (recorded.committed.empty() || recorded.produced.empty()) continue;
    topics[name] = flow_in(recorded, history);
    group_commits_end = std::max(group_commits_end, commits_end(topics[name]));
  }
  std::vector<bool> is_read(flow.members.size());
  for (auto& [name, topic] : topics) {
    const Span span = span_of(topic, history.required_topics.contains(name) ? 0 : group_commits_end, history.grid);
    if (span.is_left) flow.left_topics.insert(name);
    if (group_commits_end > 0 && commits_end(topic) == 0 && (span.is_left || sum_of(topic.arrived) == 0)) continue;
    for (std::size_t i = 0; i < is_read.size(); ++i) {
      if (i < span.first || i >= span.end) {
        topic.arrived[i] = topic.consumed[i] = topic.lag[i] = 0;
        continue;
      }
      is_read[i] = true;
      if (std::isnan(topic.arrived[i] + topic.consumed[i])) flow.members[i] = kNotCovered;
    }
    flow.topics[name] = std::move(topic);
  }
  return is_read;
}

// What arrives is either consumed or adds to the lag. If that often fails, some partitions are missing from one series.
// A reset of offsets breaks the rule only once.
Result<void> check_balance(const GroupFlow& flow) {
  constexpr std::size_t kBlockSteps = 60;
  constexpr double kErrorShareMax = 0.1, kErrorMessagesMax = 20, kWrongBlockShareMax = 0.1;
  const Flow& total = flow.total;
  double blocks = 0, too_few = 0, too_many = 0;
  for (std::size_t first = 0; first < total.lag.size(); first += kBlockSteps) {
    double arrived = 0, accounted = 0;
    for (std::size_t i = first; i < first + kBlockSteps && i + 1 < total.lag.size(); ++i) {
      if (std::isnan(flow.members[i] + flow.members[i + 1])) continue;
      arrived += total.arrived[i];
      accounted += total.consumed[i] + total.lag[i + 1] - total.lag[i];
    }
    const double larger = std::max(arrived, accounted);
    if (larger <= kErrorMessagesMax) continue;
    ++blocks;
    if (std::abs(arrived - accounted) > kErrorShareMax * larger + kErrorMessagesMax)
      ++(arrived < accounted ? too_few : too_many);
  }
  if (too_few + too_many <= std::max(2.0, kWrongBlockShareMax * blocks) && too_few + too_many <= blocks / 2) return {};
  if (too_few > too_many)
    return fail(Errc::not_found, "it consumed more than arrived, so Prometheus lacks some of its topics' end offsets");
  return fail(Errc::not_found,
              "more arrived than its commits and its lag show, as when some partitions have no commits");
}

void add_hot_partition(const HotPartition& recorded, const GroupHistory& history, const Flow& topic, GroupFlow& flow) {
  Flow hot = flow_in({recorded.produced, recorded.committed}, history);
  for (std::size_t i = 0; i < hot.lag.size(); ++i) {
    const auto within = [&](double own, double whole) {
      return std::isnan(own) ? whole * recorded.skew.hot_share : std::min(own, whole);
    };
    hot.arrived[i] = within(hot.arrived[i], topic.arrived[i]);
    hot.consumed[i] = within(hot.consumed[i], topic.consumed[i]);
    hot.lag[i] = within(hot.lag[i], topic.lag[i]);
  }
  leave_out_handled_lag(hot, 1, flow.grid);
  flow.hot = std::move(hot);
  flow.skew = recorded.skew;
}

void keep_waiting_messages(const GroupHistory& history, GroupFlow& flow) {
  std::ranges::fill(flow.total.lag, 0);
  double most_messages = 0;
  for (auto& [name, topic] : flow.topics) {
    const TopicHistory& recorded = history.topics.at(name);
    if (recorded.hot && sum_of(topic.arrived) >= kDominantTopicShare * sum_of(flow.total.arrived))
      add_hot_partition(*recorded.hot, history, topic, flow);
    const double commit_interval_s = leave_out_handled_lag(topic, history.is_kafka ? recorded.queues : 0, flow.grid);
    if (const double messages = sum_of(topic.arrived); messages > most_messages) {
      most_messages = messages;
      flow.commit_interval_s = commit_interval_s;
    }
    std::ranges::transform(flow.total.lag, topic.lag, flow.total.lag.begin(), std::plus<>());
  }
}

}  // namespace

std::size_t commits_end(const Flow& flow) {
  std::size_t end = flow.consumed.size();
  while (end > 0 && !(flow.consumed[end - 1] > 0)) --end;
  return end;
}

double sum_of(std::span<const double> values) {
  double sum = 0;
  for (const double value : values) sum += std::isnan(value) ? 0 : value;
  return sum;
}

double quantile_of(Values values, double share) {
  if (values.empty()) return 0;
  const auto found = values.begin() + static_cast<std::ptrdiff_t>(share * static_cast<double>(values.size()));
  std::ranges::nth_element(values, found);
  return *found;
}

double median_of(Values values) { return quantile_of(std::move(values), 0.5); }

GroupHistory history_since(GroupHistory history, std::int64_t start_ms) {
  Grid& grid = history.grid;
  const std::int64_t steps_before = (start_ms - grid.start_ms + grid.step_ms - 1) / grid.step_ms;
  if (steps_before <= 0 || grid.points <= 2) return history;
  const std::size_t dropped = std::min(static_cast<std::size_t>(steps_before), grid.points - 2);
  const auto drop_start = [&](Values& values) {
    values.erase(values.begin(), values.begin() + static_cast<std::ptrdiff_t>(std::min(dropped, values.size())));
  };
  grid = {grid.time_ms(dropped), grid.step_ms, grid.points - dropped};
  drop_start(history.members);
  for (auto& [name, topic] : history.topics) {
    for (Values* values : {&topic.produced, &topic.committed, &topic.lag}) drop_start(*values);
    if (!topic.hot) continue;
    drop_start(topic.hot->produced);
    drop_start(topic.hot->committed);
  }
  return history;
}

Result<GroupFlow> flow_of(const GroupHistory& history) {
  if (history.members.empty()) return fail(Errc::not_found, "Prometheus has no count of its members");
  for (const auto& [name, topic] : history.topics) {
    if (topic.produced.empty() && sum_of(messages_by_step(topic.committed, history.grid)) > 0)
      return fail(Errc::not_found, "Prometheus has no end offsets of its topic {}", name);
  }
  const std::size_t steps = history.grid.points - 1;
  GroupFlow flow{history.grid, history.members, {}, {Values(steps), Values(steps), Values(steps)}, {}};
  bridge_gaps(flow.members, history.grid);
  // The count at a point is the most in the step that ends there.
  flow.members.erase(flow.members.begin());
  const std::vector<bool> is_read = add_topics(history, flow);
  if (flow.topics.empty()) return fail(Errc::not_found, "{}", kNeverMoved);
  for (std::size_t i = 0; i < steps; ++i) {
    if (!is_read[i]) flow.members[i] = kNotCovered;
    for (auto& [name, topic] : flow.topics) {
      if (std::isnan(flow.members[i])) topic.arrived[i] = topic.consumed[i] = topic.lag[i] = 0;
      flow.total.arrived[i] += topic.arrived[i];
      flow.total.consumed[i] += topic.consumed[i];
      flow.total.lag[i] += topic.lag[i];
    }
  }
  if (const auto balanced = check_balance(flow); !balanced) return std::unexpected(balanced.error());
  keep_waiting_messages(history, flow);
  return flow;
}

}  // namespace gantry::survey
