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
      members_(options.consumers_per_replica),
      bottleneck_(options.replica_capacity.value_or(0), std::llround(options.bottleneck_probe_s * 1'000)) {}

TimeScales FlowEstimator::scales_for(const FlowSample& sample) const {
  TimeScales scales(options_);
  scales.pause = sample.pause_s.value_or(scales.pause);
  scales.startup = std::max(scales.startup, startup_.seconds().value_or(0));
  // Some RocketMQ consumers commit rarely, and no option says so.
  scales.commit = std::max(scales.commit, std::min(history_.typical_commit_gap_s(), scales.target / 4));
  return scales;
}

void FlowEstimator::time_startup(const FlowSample& sample, int32_t requested, Flow& flow) {
  const int32_t per_replica = options_.consumers_per_replica;
  const int32_t working = (flow.size.workers + per_replica - 1) / per_replica;
  const int32_t wanted = sample.workload ? sample.workload->desired : requested;
  // Replicas beyond the partitions get no work.
  const int32_t expected = flow.shared ? wanted : std::min(wanted, most_partitions(flow.slots, per_replica));
  if (sample.members) startup_.update(history_.now().at_s, expected, working);
  flow.startup_s = startup_.seconds();
}

void FlowEstimator::detect_bottleneck(const FlowSample& sample, const ThroughputEvidence& evidence, Flow& flow) {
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

Flow FlowEstimator::update(const FlowSample& sample, int32_t requested) {
  Flow flow{.scales = scales_for(sample), .shared = sample.shared, .size = members_.update(sample)};
  flow.partitions.resize(sample.partitions.size());
  reported_.weigh(sample, flow);
  if (!history_.add(sample, flow)) starts_without_rates_ = std::min(starts_without_rates_ + 1, kStartsWithoutRatesMax);
  arrivals_.update(sample, history_, flow);
  if (flow.rates_known) starts_without_rates_ = 0;
  flow.rates_expected = starts_without_rates_ < kStartsWithoutRatesMax;

  flow.capacity = capacity_.capacity();
  flow.usual_age_s = usual_age_.seconds();
  // Without a target, the lag threshold counts every partition.
  measure_waits(sample, history_, options_.target_s.has_value(), flow);
  const bool are_waits_known = usual_age_.is_known() || flow.arrived <= 0;
  usual_age_.update(history_.now().at_s, flow);
  time_startup(sample, requested, flow);

  const bool measures = flow.rates_known && !sample.counts_gaps;
  flow.reported_capacity = reported_.capacity(sample, history_, flow, options_.consumers_per_replica);
  flow.has_reports = flow.reported_capacity && reported_.knows_threads();
  ThroughputEvidence evidence = measures ? measure_throughput(options_, history_, flow) : ThroughputEvidence{};
  // Until the usual age is known, slow handlers look like a backlog. What was consumed is still a lower bound.
  if (!are_waits_known) evidence = {.at_least = evidence.at_least};
  // replicaCapacity counts messages, whatever their weight.
  auto configured = options_.replica_capacity;
  if (configured) *configured *= std::max(1.0, flow.mean_weight);
  capacity_.update(history_.now().at_s, flow.scales, evidence, {configured, flow.reported_capacity});
  flow.capacity = capacity_.capacity();
  if (evidence.worst && evidence.worst->of_most) saturated_capacity_ = evidence.worst->capacity;
  flow.saturated_capacity = saturated_capacity_;
  if (options_.detect_bottleneck && flow.rates_known) detect_bottleneck(sample, evidence, flow);
  return flow;
}

}  // namespace gantry::scaling
