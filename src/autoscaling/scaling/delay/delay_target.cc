#include "scaling/delay/delay_target.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/words.h"

namespace gantry::scaling {
namespace {

// The lag that the threshold counts: what waits behind a pinned offset asks for no replicas.
double unpinned_lag(double lag, const FlowSample& sample, const Flow& flow) {
  const auto is_set_aside = [](const PartitionFlow& one) { return one.wait_s < one.oldest_s; };
  if (std::ranges::none_of(flow.partitions, is_set_aside)) return lag;
  double counted = 0;
  for (size_t i = 0; i < flow.partitions.size(); ++i)
    counted += is_set_aside(flow.partitions[i]) ? flow.partitions[i].backlog : sample.partitions[i].lag;
  return std::min(lag, counted);
}

}  // namespace

Flow DelayTarget::apply(const FlowSample& sample, double lag_threshold, double activation_threshold,
                        TriggerReading& reading) {
  Flow flow = estimator_.update(sample, requested_, size_);
  MetricReading& metric = reading.metrics.front();
  if (options_.target_s) {
    // Consumers that keep up show no lag, but must not be scaled to zero.
    const bool has_traffic = flow.rates_known ? flow.arrived > activation_threshold : flow.size.replicas.has_value();
    if (flow.size.replicas != 0 && has_traffic) reading.active = true;
    if (!flow.rates_known && !flow.size.replicas) {
      metric.value = std::unexpected("the arrival rate is not measured yet, and the group's members are unknown");
      if (reading.active == false) reading.active.reset();
      return flow;
    }
  }
  const int32_t by_threshold = round_up_replicas(unpinned_lag(*metric.value, sample, flow) / lag_threshold);
  const int32_t current = size_ = current_.update(sample, flow);
  Sizing sizing = size_group(options_, sample, flow, current, by_threshold);
  if (!sizing.replicas && by_threshold < round_up_replicas(*metric.value / lag_threshold))
    sizing.replicas = std::max(1, by_threshold);
  guard_.check(sample, estimator_.history(), flow, current, by_threshold, sizing);
  const int32_t requested = requested_ = sizing.replicas.value_or(by_threshold);
  const int32_t kept = kept_.update(current, asked_, sample.hpa_tolerance);
  asked_ = sizing.replicas && sample.workload && requested <= current ? std::min(requested, kept) : requested;
  if (asked_ < requested) {
    sizing.lines.push_back(fmt::format(
        "asking for {}: the HPA keeps {} for that, and adds no surge of a rolling update", asked_, current));
  }
  // An HPA may scale to zero on the value alone, so an idle group keeps its 0.
  const bool is_idle = reading.active == false && by_threshold == 0 && sample.incomplete.empty();
  metric.sizing = std::move(sizing.lines);
  if (options_.target_s) {
    current_.add_request(sample.at_ms, requested);
    metric.delay = misses_.update(sample, estimator_.history(), flow, sizing, is_idle ? 0 : requested);
    if (flow.scales.target < 2 * flow.scales.commit) {
      metric.sizing.push_back(
          fmt::format("warning: a delay below the commit interval of {:.3g} s cannot be seen; the target may be missed",
                      flow.scales.commit));
    }
    if (const std::string blocked = held_names(sample, flow, Hold::blocked); !blocked.empty())
      metric.sizing.insert(metric.sizing.begin(), fmt::format("leaving out {}, with lag but no commits", blocked));
    if (const std::string unreadable = held_names(sample, flow, Hold::unreadable); !unreadable.empty())
      metric.sizing.insert(metric.sizing.begin(),
                           fmt::format("leaving out {}, held by an open transaction", unreadable));
    if (flow.interruption.lasts) {
      metric.sizing.insert(metric.sizing.begin(), fmt::format("{}, so this time shows no capacity",
                                                              interruption_text(flow.interruption.cause)));
    }
  }
  if (!sizing.replicas || is_idle) return flow;
  if (!metric.measured) metric.measured = *metric.value;
  metric.value = asked_ * lag_threshold;
  const char* option = options_.target_s ? "targetDelaySeconds" : "rebalanceCostSeconds";
  const bool is_held = sizing.limited_by == MissCause::bottleneck;
  metric.why_short = (is_held ? "bottleneck: held at " : "sized for ") + plural(requested, "replica");
  metric.why_counted =
      fmt::format("{} x {} ({})", plural(asked_, "replica"), lag_threshold, is_held ? "detectBottleneck" : option);
  return flow;
}

}  // namespace gantry::scaling
