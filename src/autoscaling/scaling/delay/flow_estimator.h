// Estimates a consumer group's arrivals, waits and capacity from successive readings of its offsets.
//
// It uses only what the brokers and the workload report. Several scaler replicas therefore reach similar estimates
// without sharing state.
#pragma once

#include "scaling/delay/arrival_trend.h"
#include "scaling/delay/capacity_belief.h"
#include "scaling/delay/member_tracker.h"
#include "scaling/delay/offset_history.h"

namespace gantry::scaling {

class FlowEstimator {
 public:
  explicit FlowEstimator(const DelayOptions& options);

  // Times must not decrease. The rates start again after a long gap, a change of partitions or a truncated log.
  Flow update(const FlowSample& sample);

  const OffsetHistory& history() const { return history_; }

 private:
  DelayOptions options_;
  OffsetHistory history_;
  ArrivalTrend arrivals_;
  MemberTracker members_;
  CapacityBelief belief_;
  BottleneckDetector bottleneck_;
  int32_t starts_without_rates_ = 0;
  std::optional<double> saturated_capacity_;
};

}  // namespace gantry::scaling
