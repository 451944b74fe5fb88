// Says whether a delay target is met, and why not.
#pragma once

#include <optional>

#include "scaling/delay/evidence/offset_history.h"
#include "scaling/delay/size/sizing.h"

namespace gantry::scaling {

// "queue broker-a:5", or "queue broker-a:5 and 2 more" for several partitions with this hold. Empty if none has it.
std::string held_names(const FlowSample& sample, const Flow& flow, Hold hold);

class MissTracker {
 public:
  // Call after each FlowEstimator::update(). `requested` is the replica count that was reported for it.
  DelayStatus update(const FlowSample& sample, const OffsetHistory& history, const Flow& flow, const Sizing& sizing,
                     int32_t requested);

 private:
  void count_late(const OffsetHistory& history, const Flow& flow);
  void explain(const FlowSample& sample, const Flow& flow, const Sizing& sizing, int32_t requested,
               DelayStatus& status) const;

  std::vector<float> waits_s_;  // of the previous reading, by partition
  double due_ = 0;              // messages that have reached the target's age; older ones count less
  double late_ = 0;             // of these, those that were not consumed by then
  bool missed_ = false;
  int64_t confirmed_ms_ = 0;  // when a reading last agreed with missed_
  int64_t complete_ms_ = 0;   // when the group last had the requested replicas, or grew
  int32_t joined_ = 0;
};

}  // namespace gantry::scaling
