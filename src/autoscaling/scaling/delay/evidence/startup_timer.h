// Measures the time from a scale-out until the new replicas have work.
#pragma once

#include <algorithm>
#include <optional>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

class StartupTimer {
 public:
  static constexpr double kKeptSeconds = 8 * 86'400;  // without another scale-out; it covers a weekly peak

  // `wanted` is the workload's replicas, or else what the previous reading requested. `working` replicas have
  // partitions. Times must not decrease.
  void update(double now_s, int32_t wanted, int32_t working) {
    if (now_s - measured_at_s_ > kKeptSeconds) seconds_.reset();
    if (pending_ && (wanted < pending_->replicas || now_s - pending_->since_s > kStartupSecondsMax)) pending_.reset();
    if (!pending_ && wanted_ && wanted > std::max(*wanted_, working_)) pending_ = {last_s_, wanted};
    if (pending_ && working >= pending_->replicas) {
      // One pod that had to wait for a node outweighs one that did not.
      const double measured_s = (now_s + last_s_) / 2 - pending_->since_s;
      seconds_ = std::max(measured_s, (measured_s + seconds_.value_or(0)) / 2);
      measured_at_s_ = now_s;
      pending_.reset();
    }
    wanted_ = wanted;
    working_ = working;
    last_s_ = now_s;
  }

  std::optional<double> seconds() const { return seconds_; }

 private:
  struct ScaleOut {
    double since_s = 0;
    int32_t replicas = 0;
  };

  std::optional<ScaleOut> pending_;
  std::optional<int32_t> wanted_;  // these three at the previous reading
  int32_t working_ = 0;
  double last_s_ = 0;
  std::optional<double> seconds_;
  double measured_at_s_ = 0;
};

}  // namespace gantry::scaling
