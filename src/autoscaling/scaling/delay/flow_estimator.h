// Runs the first two stages of a delay target: it collects the evidence on a group, and estimates its capacity.
//
// It uses only what the brokers, the members and the workload report. Several scaler replicas therefore reach similar
// estimates, and share only the state of the guard.
#pragma once

#include "scaling/delay/capacity/capacity_estimate.h"
#include "scaling/delay/evidence/arrival_trend.h"
#include "scaling/delay/evidence/client_evidence.h"
#include "scaling/delay/evidence/member_tracker.h"
#include "scaling/delay/evidence/offset_history.h"
#include "scaling/delay/evidence/startup_timer.h"

namespace gantry::scaling {

class FlowEstimator {
 public:
  explicit FlowEstimator(const DelayOptions& options);

  // Times must not decrease. The rates start again after a long gap, a change of partitions or a truncated log.
  // `requested` is the replica count that was reported for the previous sample, and `current` the size then.
  Flow update(const FlowSample& sample, int32_t requested = 0, int32_t current = 0);

  ProvenRate& proven() { return client_.proven(); }  // only for a cooperative group
  const OffsetHistory& history() const { return history_; }
  // The share of each partition's lag whose handling has not started. Both arguments are of the last update().
  std::vector<double> waiting_shares(const FlowSample& sample, const Flow& flow) const;

 private:
  TimeScales scales_for(const FlowSample& sample) const;
  void time_startup(const FlowSample& sample, int32_t requested, Flow& flow);

  DelayOptions options_;
  OffsetHistory history_;
  ArrivalTrend arrivals_;
  MemberTracker members_;
  ClientEvidence client_;
  StartupTimer startup_;
  CapacityEstimate capacity_;
  int32_t starts_without_rates_ = 0;
  std::optional<double> saturated_capacity_;
};

}  // namespace gantry::scaling
