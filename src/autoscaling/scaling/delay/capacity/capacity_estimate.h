// Estimates what one replica handles. It is the lowest of three upper bounds: replicaCapacity, the consumers' reports,
// and a limit that was measured while partitions were behind.
//
//   Basis       The lowest bound              Ends when
//   unknown     There is none.                A bound appears. Until then, only the best throughput is known.
//   configured  replicaCapacity               Another bound is lower.
//   reported    Threads / handling time       Another bound is lower, or the reports stop.
//   measured    The limit, as measured        The group keeps up again, and the limit starts to rise.
//   recovering  The limit, up to the best     It reaches the best throughput, or a measurement lowers it.
//   exploring   The limit, above the best     A measurement lowers it, or the group falls behind.
//
// The limit rises because the cause of a low throughput may have passed, and only a higher load can show that. Each
// rise that ends in a backlog makes the next one slower. If the first limit comes from a pause or a slowdown, it is
// dropped once it has recovered, because the best throughput until then was only a lower bound.
#pragma once

#include <limits>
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
  // Whether a backlog would now count as the failure of a scale-in.
  bool follows_scale_in() const;

 private:
  // The state of the measured limit, whether or not it is the lowest bound.
  enum class Phase { unmeasured, measured, recovering, exploring };

  // What was known when the last backlog began.
  struct Backlog {
    double best = 0;
    int failed_trials = 0;
    bool had_limit = false;  // other than a temporary one
    bool follows_scale_in = false;
  };

  // The transitions.
  void on_measured(double rate);
  void on_outgrown(double proven, std::optional<double> recent);
  void on_slowdown();
  void drop_limit();
  void on_kept_up(double step_s, const TimeScales& scales, const ThroughputEvidence& evidence);
  void on_reports_renewed(double reported);
  void on_throughput_seen(double rate, Bounds bounds);

  void count_failure(double rate);
  bool may_explore(const TimeScales& scales, const ThroughputEvidence& evidence) const;
  Capacity lowest_of(Bounds bounds) const;

  Capacity capacity_;
  Phase phase_ = Phase::unmeasured;
  double limit_ = std::numeric_limits<double>::infinity();  // finite in all other phases
  double measured_ = 0;                                     // the limit when it was set
  double kept_up_s_ = 0;                                    // since then
  double failed_rate_ = 0;                                  // the group's arrivals at that time
  double unproven_limit_ = 0;
  int failed_recoveries_ = 0;
  int failed_trials_ = 0;
  Backlog backlog_;
  bool is_temporary_ = false;                                          // The limit ends once it has recovered.
  int32_t replicas_ = 0;                                               // at the last update
  double since_scale_in_s_ = std::numeric_limits<double>::infinity();  // in which the group kept up
  std::optional<double> updated_s_;
};

}  // namespace gantry::scaling
