// Turns a group's flow into the readings of the bottleneck detector, and leaves out throughputs that prove nothing.
#pragma once

#include "scaling/delay/evidence/offset_history.h"
#include "scaling/delay/guard/bottleneck.h"

namespace gantry::scaling {

// Whether a message has waited for longer than the target, and its client's adapter has no explanation.
bool has_late_message(const Flow& flow);

class GuardReadings {
 public:
  explicit GuardReadings(int32_t consumers_per_replica) : consumers_per_replica_(consumers_per_replica) {}

  // Times must not decrease.
  BottleneckDetector::Reading read(const FlowSample& sample, const OffsetHistory& history, const Flow& flow);

  // The topic whose messages the rates count. It is the flow's, unless a record from another scaler has another.
  std::optional<int32_t> unit_topic() const { return unit_topic_; }
  void set_unit_topic(std::optional<int32_t> topic) { unit_topic_ = topic; }

 private:
  double unit_weight(const FlowSample& sample, const Flow& flow);
  std::optional<BottleneckDetector::Measurement> measure(const OffsetHistory& history, const Flow& flow,
                                                         double settled_s) const;

  int32_t consumers_per_replica_;
  std::optional<int32_t> unit_topic_;
  bool is_busy_ = false;
  double busy_changed_s_ = 0;
};

}  // namespace gantry::scaling
