// The last word on a group's size. It checks the proposal against observed offsets, waits and sizes, so that a wrong
// estimate of the capacity does no harm:
//
//   - No hidden backlog: a group does not shrink while a message is late.
//   - Unknown is not on time: without a known wait, a group tries no smaller size.
//   - A failed trial returns to the size that kept up.
//   - A scale-out must pay. See bottleneck.h.
#pragma once

#include "scaling/delay/evidence/offset_history.h"
#include "scaling/delay/guard/bottleneck.h"
#include "scaling/delay/size/sizing.h"

namespace gantry::scaling {

class Guard {
 public:
  explicit Guard(const DelayOptions& options) : options_(options), bottleneck_(options.bottleneck_probe_s) {}

  // Changes `sizing` if it breaks a rule, and adds the reason to its lines. Times must not decrease.
  void check(const FlowSample& sample, const OffsetHistory& history, const Flow& flow, int32_t current,
             int32_t by_threshold, Sizing& sizing);

 private:
  struct ScaleIn {
    int32_t from = 0;
    double arrival_rate = 0;
    double at_s = 0;
  };

  void check_trial(double now_s, const Flow& flow, int32_t current, Sizing& sizing);
  BottleneckDetector::Reading observe(const FlowSample& sample, const OffsetHistory& history, const Flow& flow);

  DelayOptions options_;
  BottleneckDetector bottleneck_;
  std::optional<ScaleIn> trial_;
  int32_t current_ = 0;  // at the last reading
  bool is_busy_ = false;
  double busy_changed_s_ = 0;
};

}  // namespace gantry::scaling
