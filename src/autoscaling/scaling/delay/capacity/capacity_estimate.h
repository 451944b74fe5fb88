// Estimates what one replica handles. It is the lowest of three upper bounds: replicaCapacity, the consumers' reports,
// and a limit that was measured while partitions were behind.
//
//   Basis       The lowest bound              Ends when
//   unknown     There is none.                A bound appears. Until then, the rate is the best throughput so far.
//   configured  replicaCapacity               Another bound is lower.
//   reported    Threads / handling time       Another bound is lower, or the reports stop.
//   measured    The limit, as measured        The group keeps up again, and the limit starts to rise.
//   recovering  The limit, up to the best     It reaches the best throughput, or a measurement lowers it.
//   exploring   The limit, above the best     A measurement lowers it, or the group falls behind.
//
// The limit rises because the cause of a low throughput may have passed, and only a higher load can show that. Each
// rise that ends in a backlog makes the next one slower.
#pragma once

#include <optional>

#include "scaling/delay/capacity/throughput.h"
#include "scaling/delay/flow.h"

namespace gantry::scaling {

class CapacityEstimate {
 public:
  struct Bounds {
    std::optional<double> configured{};
    std::optional<double> reported{};
  };

  // Times must not decrease.
  void update(double now_s, const TimeScales& scales, const ThroughputEvidence& evidence, Bounds bounds);

  const Capacity& capacity() const { return capacity_; }

 private:
  void raise_limit(double step_s, const TimeScales& scales, const ThroughputEvidence& evidence, Bounds bounds);
  void set_limit(double rate);
  Capacity lowest_of(Bounds bounds) const;

  Capacity capacity_;
  std::optional<double> limit_;
  double measured_ = 0;     // the limit when it was set
  double kept_up_s_ = 0;    // since then
  double failed_rate_ = 0;  // the group's arrivals at that time
  int failed_recoveries_ = 0;
  int failed_trials_ = 0;
  std::optional<double> updated_s_;
};

}  // namespace gantry::scaling
