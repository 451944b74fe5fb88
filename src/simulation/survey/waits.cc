#include "survey/waits.h"

#include <algorithm>
#include <cmath>

namespace gantry::survey {
namespace {

constexpr double kUncommittedSecondsMax = 150;  // of work. A usual lag above this is a backlog.
constexpr double kResetFactor = 10;             // A lag that falls by this many times the capacity was skipped.

// The messages of a step around the point, over enough steps for commits that are further apart than those.
double usual_messages(const Values& messages, std::size_t point) {
  const std::size_t first = point - std::min<std::size_t>(point, 2), end = std::min(messages.size(), point + 2);
  return sum_of(std::span(messages).subspan(first, end - first)) / static_cast<double>(end - first);
}

// The points at which the group consumed, and less arrived than at half of those.
std::vector<std::size_t> light_points(const Flow& flow) {
  std::vector<std::size_t> points;
  Values loads;
  for (std::size_t i = 0; i < flow.lag.size(); ++i) {
    if (usual_messages(flow.consumed, i) == 0) continue;
    points.push_back(i);
    loads.push_back(usual_messages(flow.arrived, i));
  }
  const double median = median_of(std::move(loads));
  std::erase_if(points, [&](std::size_t i) { return usual_messages(flow.arrived, i) > median; });
  return points;
}

// The messages that were consumed within `steps` from the start of step `first`. Empty if the record ends before that.
std::optional<double> consumed_within(const Flow& flow, const Values& members, std::size_t first, double steps) {
  double consumed = 0;
  for (std::size_t i = first; steps > 0 && consumed < flow.lag[first]; ++i, --steps) {
    if (i == members.size() || std::isnan(members[i])) return std::nullopt;
    consumed += flow.consumed[i] * std::min(1.0, steps);
  }
  return consumed;
}

}  // namespace

double leave_out_handled_lag(Flow& flow, std::int32_t marker_partitions, const Grid& grid) {
  const std::vector<std::size_t> points = light_points(flow);
  Values lags, steps_of_work;
  for (const std::size_t i : points) lags.push_back(flow.lag[i]);
  const double markers = std::min<double>(marker_partitions, median_of(std::move(lags)));
  for (const std::size_t i : points)
    steps_of_work.push_back((flow.lag[i] - markers) / usual_messages(flow.consumed, i));
  double uncommitted = std::max(0.0, median_of(steps_of_work));
  if (uncommitted * grid.step_s() > kUncommittedSecondsMax) uncommitted = 0;
  for (std::size_t i = 0; i < flow.lag.size(); ++i)
    flow.lag[i] = std::max(0.0, flow.lag[i] - markers - uncommitted * usual_messages(flow.consumed, i));
  // The age of the last commit is spread evenly up to the interval. Backlogs hide the upper half, so it is mirrored.
  const double lower_quartile = std::clamp(quantile_of(std::move(steps_of_work), 0.25), 0.0, uncommitted);
  return (uncommitted + 2 * (uncommitted - lower_quartile)) * grid.step_s();
}

void Waits::add(const Flow& flow, const Values& members, const Grid& grid, double target_s) {
  late.resize(flow.lag.size());
  for (std::size_t i = 1; i < flow.lag.size(); ++i) {
    // A message that arrives at this point waits until the whole lag before it has been consumed.
    const auto consumed = consumed_within(flow, members, i, target_s / grid.step_s());
    if (!consumed) continue;
    const double arrived = (flow.arrived[i - 1] + flow.arrived[i]) / 2;
    all += arrived;
    if (*consumed < flow.lag[i]) late[i] += arrived;
  }
}

Flow replay(const Flow& recorded, const Values& capacities) {
  Flow flow{recorded.arrived, Values(capacities.size()), Values(capacities.size())};
  std::optional<double> lag;
  for (std::size_t i = 0; i < capacities.size(); ++i) {
    if (std::isnan(capacities[i])) {
      lag.reset();
      continue;
    }
    flow.lag[i] = lag.value_or(recorded.lag[i]);
    const double waiting = flow.lag[i] + flow.arrived[i];
    flow.consumed[i] = std::min(waiting, capacities[i]);
    if (i + 1 < capacities.size() && recorded.lag[i] - recorded.lag[i + 1] > kResetFactor * capacities[i])
      flow.consumed[i] = std::max(flow.consumed[i], waiting - recorded.lag[i + 1]);
    lag = waiting - flow.consumed[i];
  }
  return flow;
}

}  // namespace gantry::survey
