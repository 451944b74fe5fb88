// The last word on a group's size. It checks the proposal against observed offsets, waits and sizes, so that a wrong
// estimate of the capacity does no harm:
//
//   - No hidden backlog: a group does not shrink while a message is late.
//   - Unknown is not on time: without a known wait, a group tries no smaller size.
//   - A scale-out must pay. See bottleneck.h.
#pragma once

#include "scaling/delay/guard/guard_readings.h"
#include "scaling/delay/guard/guard_record.h"
#include "scaling/delay/size/sizing.h"

namespace gantry::scaling {

class Guard {
 public:
  // One moment on the samples' clock, and on the wall clock that all scalers share.
  struct Now {
    int64_t at_ms = 0;
    int64_t unix_ms = 0;
  };

  explicit Guard(const DelayOptions& options)
      : options_(options), readings_(options.consumers_per_replica), bottleneck_(options.bottleneck_probe_s) {}

  // Changes `sizing` if it breaks a rule, and adds the reason to its lines. Times must not decrease.
  void check(const FlowSample& sample, const OffsetHistory& history, const Flow& flow, int32_t current,
             int32_t by_threshold, Sizing& sizing);

  // As in DelayTarget. The guard's record also carries the proven rate.
  void recall(const GuardRecord& record, Now now, ProvenRate& proven);
  std::optional<GuardRecord> take_record(Now now, const Proof& proof);

 private:
  struct ScaleIn {
    int32_t from = 0;
    double arrival_rate = 0;
    double at_s = 0;
  };

  void check_limits(const FlowSample& sample, const OffsetHistory& history, const Flow& flow, int32_t current,
                    int32_t by_threshold, Sizing& sizing);
  void check_trial(double now_s, const Flow& flow, int32_t current, Sizing& sizing);

  DelayOptions options_;
  GuardReadings readings_;
  BottleneckDetector bottleneck_;
  GuardRecord recorded_;  // the last one that was recalled or taken
  std::optional<ScaleIn> trial_;
  int32_t current_ = 0;  // at the last reading
};

}  // namespace gantry::scaling
