// Turns the offsets and reports of any kind of client into the same facts: each partition's backlog and wait, and the
// bounds of the group's capacity.
//
// What is true of only one kind of client is in its adapter: reporting_pool.h, silent_pool.h, serial_poller.h or
// cooperative_group.h.
#pragma once

#include "scaling/delay/evidence/cooperative_group.h"
#include "scaling/delay/evidence/interruptions.h"
#include "scaling/delay/evidence/reporting_pool.h"
#include "scaling/delay/evidence/serial_poller.h"
#include "scaling/delay/evidence/silent_pool.h"

namespace gantry::scaling {

class ClientEvidence {
 public:
  explicit ClientEvidence(const DelayOptions& options)
      : holds_partitions_(options.target_s.has_value()), consumers_per_replica_(options.consumers_per_replica) {}

  // The interval that the commits have shown. A thread pool's offset also stands still for a slow message, so little of
  // that is believed.
  static double commit_interval_s(const FlowSample& sample, const OffsetHistory& history, const TimeScales& scales) {
    return sample.is_serial ? history.typical_commit_gap_s()
                            : std::min(history.typical_commit_gap_s(), scales.target / 4);
  }

  // Call before OffsetHistory::add(), which needs the weights that this sets.
  void read(const FlowSample& sample, Flow& flow) { reporting_.weigh(sample, flow); }

  // Sets everything else in `flow` that describes the backlog or comes from reports. `flow` must have its rates, shares
  // and size, and the capacity of the previous reading. Returns false while slow handlers could pass for a backlog.
  bool measure(const FlowSample& sample, const OffsetHistory& history, Flow& flow);

  ProvenRate& proven() { return cooperative_.proven(); }

 private:
  bool has_stopped(const FlowSample& sample, const Flow& flow) const;
  // Returns whether a report covers each partition.
  static std::vector<bool> measure_ages(const FlowSample& sample, const OffsetHistory& history, Flow& flow);
  void find_retry_owner(double retries, double common_s, Flow& flow);

  bool holds_partitions_;  // Without a target, the lag threshold counts every partition.
  int32_t consumers_per_replica_;
  ReportingPool reporting_{consumers_per_replica_};
  SilentPool silent_;
  SerialPoller serial_;
  CooperativeGroup cooperative_{consumers_per_replica_};
  InterruptionTracker interruptions_;
  bool has_retry_backlog_ = false;
};

}  // namespace gantry::scaling
