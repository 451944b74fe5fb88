#include "scaling/delay/guard/guard_readings.h"

#include <algorithm>

namespace gantry::scaling {
namespace {

constexpr double kBusyWaitSeconds = 5;  // A slow group must count as busy long before its backlog uses the budget.
constexpr double kReportRenewedSeconds = 75;  // A report covers a minute, and is read one poll later.
constexpr double kLullShare = 0.5;            // of the throughput; fewer arrivals left the replicas idle

// A partition keeps at most one replica busy, however many of the messages it gets.
bool is_mostly_busy(const Flow& flow, int32_t replicas) {
  double busy = 0, all = 0;
  for (const PartitionFlow& one : flow.partitions) {
    const double share = std::min(one.share, 1.0 / std::max(1, replicas));
    all += share;
    if (one.wait_s > kBusyWaitSeconds + 2 * flow.usual_age_s) busy += share;
  }
  return busy > all / 2;
}

// Whether the arrivals were far below `rate` in any period of `step_s` that ended between the two times.
bool had_lull(const OffsetHistory& history, double from_s, double until_s, double step_s, double rate) {
  return std::ranges::any_of(history.points(), [&](const OffsetHistory::Point& end) {
    const OffsetHistory::Point* start = history.before(end, step_s);
    return end.at_s >= from_s && end.at_s < until_s && start != nullptr &&
           end.work - start->work < kLullShare * rate * (end.at_s - start->at_s);
  });
}

}  // namespace

bool has_late_message(const Flow& flow) {
  return std::ranges::any_of(flow.partitions, [&](const PartitionFlow& one) {
    return one.oldest_s > flow.scales.target && one.hold == Hold::none;
  });
}

double GuardReadings::unit_weight(const FlowSample& sample, const Flow& flow) {
  if (!unit_topic_) unit_topic_ = flow.unit_topic;
  const auto found = std::ranges::find(sample.partitions, unit_topic_.value_or(-1), &PartitionOffsets::topic);
  return found == sample.partitions.end() ? 1 : flow.partitions[found - sample.partitions.begin()].weight;
}

std::optional<BottleneckDetector::Measurement> GuardReadings::measure(const OffsetHistory& history, const Flow& flow,
                                                                      double settled_s) const {
  const OffsetHistory::Point& now = history.now();
  const double window_s = flow.scales.throughput_window();
  const OffsetHistory::Point* from = history.before(now, window_s);
  if (from == nullptr || from->at_s < settled_s) return std::nullopt;
  const double recent_rate = OffsetHistory::work_rate(*from, now, flow);
  if (recent_rate <= 0) return std::nullopt;
  BottleneckDetector::Measurement measured{recent_rate, recent_rate};
  measured.had_work = !had_lull(history, from->at_s, busy_changed_s_, window_s / 2, recent_rate);
  for (const double windows : {2, 3}) {
    from = history.before(now, windows * window_s);
    // Messages that were in progress at a change distort the first moments after it.
    if (from == nullptr || from->at_s < std::max(settled_s + window_s / 3, busy_changed_s_)) break;
    measured.rate = OffsetHistory::work_rate(*from, now, flow);
    measured.is_long = true;
  }
  // An offset reset can cancel out the progress of a longer window.
  return measured.rate > 0 ? std::optional(measured) : std::nullopt;
}

BottleneckDetector::Reading GuardReadings::read(const FlowSample& sample, const OffsetHistory& history,
                                                const Flow& flow) {
  const int32_t useful = flow.shared ? flow.size.joined : most_partitions(flow.slots, consumers_per_replica_);
  BottleneckDetector::Reading reading{history.now().at_s, std::min(flow.size.joined, useful)};
  reading.is_replacing = flow.size.is_replacing;
  reading.has_new_pods = flow.size.has_new_pods;
  reading.is_strained = flow.capacity.basis == Capacity::Basis::measured;
  reading.is_busy = is_mostly_busy(flow, reading.replicas);
  if (is_busy_ != reading.is_busy) busy_changed_s_ = reading.at_s;
  is_busy_ = reading.is_busy;
  if (!flow.rates_known) return reading;

  const double unit = unit_weight(sample, flow);
  reading.is_late = has_late_message(flow);
  reading.arrival_rate = flow.arrival_rate / unit;
  const double settling_s = std::max(flow.scales.pause, flow.single_step ? SingleStep::kSettlingSeconds : 0);
  const double settled_s =
      std::max(static_cast<double>(flow.size.changed_ms) / 1'000 + settling_s, flow.interruption.until_s);
  // Threads that wait for messages keep their handling time at any size.
  if (reading.at_s - settled_s >= kReportRenewedSeconds && !flow.has_idle_threads)
    reading.handling_s = flow.handling_s * unit;
  if (reading.replicas > 0 && !sample.counts_gaps) reading.measured = measure(history, flow, settled_s);
  if (reading.measured) {
    reading.measured->recent_rate /= unit;
    reading.measured->rate /= unit;
  }
  return reading;
}

}  // namespace gantry::scaling
