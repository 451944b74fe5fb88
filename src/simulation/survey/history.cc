#include "survey/history.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>

#include "survey/offsets.h"

namespace gantry::survey {
namespace {

constexpr double kNotCovered = std::numeric_limits<double>::quiet_NaN();
constexpr double kLeftAfterSeconds = 86'400;  // without a commit; or half of a shorter history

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

// The steps in which the group read the topic. Exporters go on serving the offsets of a topic that a group has left.
struct Span {
  std::size_t first = 0;
  std::size_t end = 0;
  bool is_left = false;
};

Span span_of(const Flow& topic, const Grid& grid) {
  const std::size_t steps = topic.consumed.size();
  Span span{steps, 0};
  std::size_t commits_end = 0;
  for (std::size_t i = 0; i < steps; ++i) {
    if (std::isnan(topic.consumed[i])) continue;
    span.first = std::min(span.first, i);
    span.end = i + 1;
    if (topic.consumed[i] > 0) commits_end = i + 1;
  }
  const bool is_long = steps - commits_end > std::min(steps / 2, grid.steps_in(kLeftAfterSeconds));
  span.is_left = is_long && sum_of(std::span(topic.arrived).subspan(commits_end)) > 0;
  if (span.is_left) span.end = commits_end;
  return span;
}

// Returns the steps in which any topic was read. A step in which one of them is unknown gets no members.
std::vector<bool> add_topics(const GroupHistory& history, GroupFlow& flow) {
  std::vector<bool> is_read(flow.members.size());
  for (const auto& [name, recorded] : history.topics) {
    if (recorded.committed.empty() || recorded.produced.empty()) continue;
    Flow topic{messages_by_step(recorded.produced, history.grid), messages_by_step(recorded.committed, history.grid),
               lag_of(recorded, history.grid)};
    const Span span = span_of(topic, history.grid);
    if (span.is_left) flow.left_topics.insert(name);
    if (sum_of(topic.consumed) == 0) continue;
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

// The messages that were consumed within `steps` from the start of step `first`. Empty if the record ends before that.
std::optional<double> consumed_within(const GroupFlow& flow, const Flow& topic, std::size_t first, double steps) {
  double consumed = 0;
  for (std::size_t i = first; steps > 0 && consumed < topic.lag[first]; ++i, --steps) {
    if (i == flow.members.size() || std::isnan(flow.members[i])) return std::nullopt;
    consumed += topic.consumed[i] * std::min(1.0, steps);
  }
  return consumed;
}

}  // namespace

double sum_of(std::span<const double> values) {
  double sum = 0;
  for (const double value : values) sum += std::isnan(value) ? 0 : value;
  return sum;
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
  if (flow.topics.empty()) return fail(Errc::not_found, "its committed offsets never moved");
  for (std::size_t i = 0; i < steps; ++i) {
    if (!is_read[i]) flow.members[i] = kNotCovered;
    for (auto& [name, topic] : flow.topics) {
      if (std::isnan(flow.members[i])) topic.arrived[i] = topic.consumed[i] = topic.lag[i] = 0;
      flow.total.arrived[i] += topic.arrived[i];
      flow.total.consumed[i] += topic.consumed[i];
      flow.total.lag[i] += topic.lag[i];
    }
  }
  return flow;
}

double late_share_of(const GroupFlow& flow, double target_s) {
  double late = 0, all = 0;
  for (const auto& [name, topic] : flow.topics) {
    for (std::size_t i = 1; i < topic.lag.size(); ++i) {
      // A message that arrives at this point waits until the whole lag before it has been consumed.
      const auto consumed = consumed_within(flow, topic, i, target_s / flow.grid.step_s());
      if (!consumed) continue;
      const double arrived = (topic.arrived[i - 1] + topic.arrived[i]) / 2;
      all += arrived;
      if (*consumed < topic.lag[i]) late += arrived;
    }
  }
  return all > 0 ? late / all : 0;
}

}  // namespace gantry::survey
