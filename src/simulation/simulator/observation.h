// What observe mode recorded about a workload, as outcomes that can stand beside simulated ones.
#pragma once

#include "simulator/model.h"
#include "timeseries/series.h"

namespace gantry::simulator {

// The scaler's metrics at one moment. Rates are in messages a second.
struct ObservedPoint {
  struct Side {
    std::optional<double> replicas, wait_s, late_rate, lag;
  };

  Side real, chosen;
  std::optional<double> arrival_rate, upper_bound, capacity, partitions, target_s, lag_triggers;
};

struct Observation {
  std::vector<std::int64_t> times_ms;  // of each sample, from the first point; long gaps are cut out
  timeseries::Series load;             // with notes on gaps
  Outcome real, predicted;
  bool is_bound = false;      // The capacity was mostly unknown, so `predicted` is an upper bound, without waits.
  bool has_capacity = false;  // at some time
  double capacity = 0;        // of a replica: the median of the known ones, or else the least that it can be
  std::int32_t partitions = 0;
  std::int32_t lag_triggers = 0;
};

// The points are `step_ms` apart. A short gap, as at a restart of the scaler, is filled with the values before it. A
// long one is cut out on both sides. Errors: not_found, if fewer than two points have both sizes and the arrivals.
Result<Observation> assemble_observation(const std::vector<ObservedPoint>& points, std::int64_t step_ms);

// For an outcome at the least possible capacity, of which only the cost means something.
void forget_waits(Outcome& outcome);

// "Gantry would have used 40.0 replica-hours instead of 160.0, which saves 120.0 (75 %). ..."
std::string saving_text(const Outcome& real, const Outcome& predicted, bool is_bound);

}  // namespace gantry::simulator
