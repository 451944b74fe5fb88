// What one replica is believed to handle.
//
// The slowest partitions pull the belief down. A group that keeps up shows nothing about its capacity, so the belief
// then rises again until a scale-in tests it. Each failed test makes the next one wait longer.
#pragma once

#include <optional>

#include "scaling/delay/flow.h"
#include "scaling/delay/throughput.h"

namespace gantry::scaling {

class CapacityBelief {
 public:
  // `configured` is replicaCapacity, which the belief never exceeds.
  CapacityBelief(std::optional<double> configured, const TimeScales& scales);

  // Times must not decrease.
  void update(double now_s, const ThroughputEvidence& evidence);

  const Capacity& capacity() const { return capacity_; }

 private:
  void rise(double step_s, const ThroughputEvidence& evidence);
  void fall_to(double now_s, double rate);

  std::optional<double> configured_;
  Capacity capacity_;
  double recovery_doubling_s_;   // the time in which the belief doubles below the best value
  double exploring_doubling_s_;  // and above it
  std::optional<double> updated_s_;
  double calm_s_ = 0;        // since the belief last fell
  double fell_to_ = 0;       // the last measurement; 0 once the group has clearly exceeded it
  double short_slowdown_s_;  // can wait within the budget
  double usual_until_s_ = 0;
};

}  // namespace gantry::scaling
