// Estimates a consumer group's arrivals, waits and capacity from its offsets and its members' reports.
//
// It uses only what the brokers, the members and the workload report. Several scaler replicas therefore reach similar estimates
// without sharing state.
#pragma once

#include "scaling/delay/arrival_trend.h"
#include "scaling/delay/capacity_estimate.h"
#include "scaling/delay/member_tracker.h"
#include "scaling/delay/offset_history.h"
#include "scaling/delay/reported_work.h"
#include "scaling/delay/startup_timer.h"
#include "scaling/delay/usual_age.h"

namespace gantry::scaling {

class FlowEstimator {
 public:
  explicit FlowEstimator(const DelayOptions& options);

  // Times must not decrease. The rates start again after a long gap, a change of partitions or a truncated log.
  // `requested` is the replica count that was reported for the previous sample.
  Flow update(const FlowSample& sample, int32_t requested = 0);

  const OffsetHistory& history() const { return history_; }

 private:
  TimeScales scales_for(const FlowSample& sample) const;
  void time_startup(const FlowSample& sample, int32_t requested, Flow& flow);
  void detect_bottleneck(const FlowSample& sample, const ThroughputEvidence& evidence, Flow& flow);

  DelayOptions options_;
  OffsetHistory history_;
  ArrivalTrend arrivals_;
  MemberTracker members_;
  ReportedWork reported_;
  StartupTimer startup_;
  CapacityEstimate capacity_;
  BottleneckDetector bottleneck_;
  UsualAge usual_age_;
  int32_t starts_without_rates_ = 0;
  std::optional<double> saturated_capacity_;
};

}  // namespace gantry::scaling
