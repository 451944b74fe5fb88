#include "scaling/delay/guard/guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/words.h"
#include "scaling/delay/summary.h"

namespace gantry::scaling {
namespace {

constexpr double kBusyWaitSeconds = 5;  // A slow group must count as busy long before its backlog uses the budget.
constexpr double kReportRenewedSeconds = 75;  // A report covers a minute, and is read one poll later.
constexpr double kTrialKeptSeconds = 900;
constexpr double kSameArrivals = 1.15;

bool has_late_message(const Flow& flow) {
  return std::ranges::any_of(flow.partitions, [&](const PartitionFlow& one) {
    return one.oldest_s > flow.scales.target && one.hold == Hold::none;
  });
}

void change(Sizing& sizing, int32_t replicas, std::string reason) {
  sizing.replicas = replicas;
  sizing.lines.push_back(std::move(reason));
}

void hold_back(const Bottleneck& found, int32_t proposed, Sizing& sizing) {
  const std::string instead = fmt::format("{} instead of {}", found.replicas_max, proposed);
  if (!found.tried)
    return change(sizing, found.replicas_max,
                  fmt::format("asking for {}, until this step has raised the throughput", instead));
  sizing.limited_by = MissCause::bottleneck;
  sizing.is_probe = found.replicas_max > found.useful_replicas;
  sizing.lines.push_back(
      fmt::format("bottleneck outside the consumers: {} consumed only {}, so more than {} do not help",
                  plural(found.tried->replicas, "replica"), rate_text(found.tried->rate), found.useful_replicas));
  change(sizing, found.replicas_max,
         sizing.is_probe ? fmt::format("probing with {}, to see whether the bottleneck is gone", instead)
                         : fmt::format("asking for {}; the next probe with more replicas is in {:.0f} s", instead,
                                       found.probe_in_s));
}

}  // namespace

BottleneckDetector::Reading Guard::observe(const FlowSample& sample, const OffsetHistory& history, const Flow& flow) {
  const OffsetHistory::Point& now = history.now();
  double busy_share = 0;
  for (const PartitionFlow& one : flow.partitions)
    busy_share += one.wait_s > kBusyWaitSeconds + 2 * flow.usual_age_s ? one.share : 0;
  if (is_busy_ != (busy_share > 0.5)) busy_changed_s_ = now.at_s;
  is_busy_ = busy_share > 0.5;
  const int32_t useful = flow.shared ? flow.size.joined : most_partitions(flow.slots, options_.consumers_per_replica);
  BottleneckDetector::Reading reading{now.at_s, std::min(flow.size.joined, useful), is_busy_};
  if (!flow.rates_known) return reading;
  reading.is_late = has_late_message(flow);
  reading.arrival_rate = flow.arrival_rate;

  const double window_s = flow.scales.throughput_window();
  const double changed_s = static_cast<double>(flow.size.changed_ms) / 1'000 + flow.scales.pause;
  reading.has_slow_handlers = std::max(flow.usual_age_s, flow.handling_s) > window_s / 10;
  if (now.at_s - changed_s >= kReportRenewedSeconds) reading.handling_s = flow.handling_s;
  const OffsetHistory::Point* from = history.before(now, window_s);
  if (from == nullptr || from->at_s < changed_s || reading.replicas == 0 || sample.counts_gaps) return reading;
  const double recent_rate = OffsetHistory::work_rate(*from, now, flow);
  if (recent_rate <= 0) return reading;
  reading.measured = {recent_rate, recent_rate};
  for (const double windows : {2, 3}) {
    from = history.before(now, windows * window_s);
    // Messages that were in progress at a change distort the first moments after it.
    if (from == nullptr || from->at_s < std::max(changed_s + window_s / 3, busy_changed_s_)) break;
    reading.measured = {recent_rate, OffsetHistory::work_rate(*from, now, flow), true};
  }
  return reading;
}

// The size before a scale-in is enough to catch up, unless the load or the replicas have changed since.
void Guard::check_trial(double now_s, const Flow& flow, int32_t current, Sizing& sizing) {
  if (current < current_ && flow.rates_known) trial_ = {current_, flow.average_rate, now_s};
  current_ = current;
  if (trial_ && (now_s - trial_->at_s > kTrialKeptSeconds || flow.arrival_rate > kSameArrivals * trial_->arrival_rate ||
                 flow.capacity.rate < kSlowShare * flow.capacity.best || has_late_message(flow)))
    trial_.reset();
  if (const int32_t size = trial_ ? std::max(current, trial_->from) : kSizedReplicasMax; sizing.replicas > size)
    change(sizing, size, fmt::format("asking for only {}, which kept up with this load", plural(size, "replica")));
}

void Guard::check(const FlowSample& sample, const OffsetHistory& history, const Flow& flow, int32_t current,
                  int32_t by_threshold, Sizing& sizing) {
  if (options_.target_s && sizing.replicas.value_or(current) < current) {
    const std::string keeping = "keeping " + plural(current, "replica");
    if (has_late_message(flow)) {
      change(sizing, current, keeping + " while a message is late");
    } else if (!flow.waits_known && !options_.replica_capacity) {
      change(sizing, current, keeping + ": the wait is unknown, so fewer cannot be tried; set replicaCapacity");
    }
  }
  if (options_.target_s) check_trial(history.now().at_s, flow, current, sizing);
  if (!options_.detects_bottleneck()) return;
  if (!flow.size.replicas) {
    if (options_.detect_bottleneck)
      sizing.lines.emplace_back("the group's members are unknown, so detectBottleneck has no effect");
    return;
  }
  const auto found = bottleneck_.update(observe(sample, history, flow));
  const int32_t proposed = sizing.replicas.value_or(by_threshold);
  const int32_t ordered =
      most_partitions(flow.ordered_consumers.value_or(kSizedReplicasMax), options_.consumers_per_replica);
  if (found && found->replicas_max < std::min(proposed, ordered)) {
    hold_back(*found, proposed, sizing);
  } else if (flow.ordered_consumers && ordered < proposed) {
    change(sizing, ordered,
           fmt::format("asking for {} instead of {}: that gives each ordered queue a thread", ordered, proposed));
  }
}

}  // namespace gantry::scaling
