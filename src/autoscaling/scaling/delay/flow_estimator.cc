#include "scaling/delay/flow_estimator.h"

#include <algorithm>
#include <cmath>

#include "scaling/delay/partition_waits.h"

namespace gantry::scaling {
namespace {

constexpr int32_t kStartsWithoutRatesMax = 3;

}  // namespace

FlowEstimator::FlowEstimator(const DelayOptions& options)
    : options_(options),
      history_(TimeScales(options)),
      arrivals_(TimeScales(options)),
      members_(options.consumers_per_replica),
      belief_(options.replica_capacity, TimeScales(options)),
      bottleneck_(options.replica_capacity.value_or(0), std::llround(options.bottleneck_probe_s * 1'000)) {}

Flow FlowEstimator::update(const FlowSample& sample) {
  const TimeScales scales(options_);
  if (!history_.add(sample)) starts_without_rates_ = std::min(starts_without_rates_ + 1, kStartsWithoutRatesMax);

  Flow flow{.shared = sample.shared, .size = members_.update(sample), .capacity = belief_.capacity()};
  flow.partitions.resize(sample.partitions.size());
  arrivals_.update(history_, flow);
  if (flow.rates_known) starts_without_rates_ = 0;
  flow.rates_expected = starts_without_rates_ < kStartsWithoutRatesMax;

  measure_waits(scales, sample, history_, flow);
  // Without a target, the lag threshold counts every partition.
  if (options_.target_s) find_blocked(scales, flow);
  for (const PartitionFlow& partition : flow.partitions) {
    if (partition.blocked) continue;
    flow.backlog += partition.backlog;
    flow.partitions_behind += partition.behind ? 1 : 0;
  }
  if (!flow.rates_known) return flow;

  const ThroughputEvidence evidence = measure_throughput(options_, history_, flow);
  belief_.update(history_.now().at_s, evidence);
  flow.capacity = belief_.capacity();
  if (evidence.worst && evidence.worst->of_most) saturated_capacity_ = evidence.worst->capacity;
  flow.saturated_capacity = saturated_capacity_;

  if (options_.detect_bottleneck) {
    const int32_t useful_max =
        flow.shared ? flow.size.joined : most_partitions(flow.slots, options_.consumers_per_replica);
    const auto throughput = evidence.saturated
                                ? std::optional(Throughput{std::min(flow.size.joined, useful_max), *evidence.saturated})
                                : std::nullopt;
    flow.bottleneck = bottleneck_.update({.at_ms = sample.at_ms,
                                          .saturated = is_saturated(flow),
                                          .throughput = throughput,
                                          .lag_grows = throughput && flow.average_rate > throughput->rate,
                                          .learned_capacity = flow.capacity.best});
  }
  return flow;
}

}  // namespace gantry::scaling
