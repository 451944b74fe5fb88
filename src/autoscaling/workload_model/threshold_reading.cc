#include "workload_model/threshold_reading.h"

#include <algorithm>

namespace gantry::workload_model {
namespace {

double counted_lag(const LagTrigger& trigger, double lag, PartitionCounts partitions) {
  if (partitions.all == 0 || lag == 0) return lag;
  if (trigger.even_distribution) {
    std::int32_t replicas = 1;
    while (replicas < partitions.all && (partitions.all % replicas != 0 || lag > replicas * trigger.lag_threshold))
      ++replicas;
    return replicas * trigger.lag_threshold;
  }
  const std::int32_t useful = trigger.capped_at_partitions_with_lag ? partitions.with_lag : partitions.all;
  return trigger.capped ? std::min(lag, useful * trigger.lag_threshold) : lag;
}

}  // namespace

scaling::TriggerReading threshold_reading(const LagTrigger& trigger, const scaling::TriggerSpec& spec,
                                          const Sample& sample, PartitionCounts partitions,
                                          std::optional<double> lag_at_commit) {
  scaling::TriggerReading reading;
  if (!sample.lag) return reading;
  reading.active = *sample.lag > spec.activation_threshold;
  const double lag =
      trigger.lag_at_commit && lag_at_commit ? std::min(*sample.lag, std::max(1.0, *lag_at_commit)) : *sample.lag;
  if (trigger.reports_lag)
    reading.metrics.push_back({spec.metrics.front().name, counted_lag(trigger, lag, partitions)});
  if (reading.metrics.size() < spec.metrics.size() && sample.oldest_age_ms)
    reading.metrics.push_back({spec.metrics.back().name, *sample.oldest_age_ms / 1'000});
  return reading;
}

}  // namespace gantry::workload_model
