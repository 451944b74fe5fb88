#include "scaling/delay/flow_estimator.h"

#include <algorithm>
#include <cmath>

namespace gantry::scaling {
namespace {

constexpr int32_t kStartsWithoutRatesMax = 3;

}  // namespace

FlowEstimator::FlowEstimator(const DelayOptions& options)
    : options_(options), members_(options.consumers_per_replica), client_(options) {}

TimeScales FlowEstimator::scales_for(const FlowSample& sample) const {
  TimeScales scales(options_);
  scales.pause = sample.pause_s.value_or(scales.pause);
  scales.startup = std::max(scales.startup, startup_.seconds().value_or(0));
  scales.commit = std::max(scales.commit, ClientEvidence::commit_interval_s(sample, history_, scales));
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

Flow FlowEstimator::update(const FlowSample& sample, int32_t requested, int32_t current) {
  Flow flow{.scales = scales_for(sample), .shared = sample.shared, .size = members_.update(sample, current)};
  flow.partitions.resize(sample.partitions.size());
  client_.read(sample, flow);
  if (!history_.add(sample, flow)) starts_without_rates_ = std::min(starts_without_rates_ + 1, kStartsWithoutRatesMax);
  arrivals_.update(sample, history_, flow);
  if (flow.rates_known) starts_without_rates_ = 0;
  flow.rates_expected = starts_without_rates_ < kStartsWithoutRatesMax;

  flow.capacity = capacity_.capacity();
  flow.follows_scale_in = capacity_.follows_scale_in();
  const bool shows_backlog = client_.measure(sample, history_, flow);
  time_startup(sample, requested, flow);

  const bool measures = flow.rates_known && !sample.counts_gaps;
  ThroughputEvidence evidence = measures ? measure_throughput(options_, history_, flow) : ThroughputEvidence{};
  // What was consumed is a lower bound in any case.
  if (!shows_backlog) evidence = {.at_least = evidence.at_least, .replicas = evidence.replicas};
  // replicaCapacity counts messages, whatever their weight.
  auto configured = options_.replica_capacity;
  if (configured) *configured *= std::max(1.0, flow.mean_weight);
  capacity_.update(history_.now().at_s, flow.scales, evidence, {configured, flow.reported_capacity});
  flow.capacity = capacity_.capacity();
  flow.follows_scale_in = capacity_.follows_scale_in();
  if (!flow.capacity.is_known())
    flow.capacity.best.at_least = std::max(flow.capacity.best.at_least, proven().proof().rate.at_least);
  if (evidence.worst && evidence.worst->of_most) saturated_capacity_ = evidence.worst->capacity;
  flow.saturated_capacity = saturated_capacity_;
  return flow;
}

std::vector<double> FlowEstimator::waiting_shares(const FlowSample& sample, const Flow& flow) const {
  std::vector<double> shares(sample.partitions.size());
  for (size_t i = 0; i < shares.size(); ++i) {
    const PartitionOffsets& offsets = sample.partitions[i];
    const PartitionFlow& partition = flow.partitions[i];
    // The backlog of a held partition has only the messages that more replicas could help.
    const double waiting = partition.hold == Hold::none
                               ? partition.backlog
                               : offsets.produced - history_.produced_at(i, partition.oldest_s);
    if (offsets.lag > 0) shares[i] = std::min(1.0, waiting / offsets.lag);
  }
  return shares;
}

}  // namespace gantry::scaling
