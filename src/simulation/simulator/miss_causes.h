// Traces late messages back to what built their backlog.
#pragma once

#include <array>
#include <string>

#include "simulator/model.h"

namespace gantry::simulator {

class MissCauses {
 public:
  // The conditions during one step of a simulation.
  struct Step {
    double rate = 0;
    std::int32_t desired = 0;
    std::int32_t ready = 0;
    Consumers consumers;
    bool in_incident = false;
  };

  MissCauses(const Workload& workload, std::int32_t max_replicas) : workload_(workload), max_replicas_(max_replicas) {}

  // `lag` and `late_messages` are the totals at the end of the step.
  void add(const Step& step, double lag, double late_messages);

  // A sentence on the cause of most late messages, with what to change.
  std::string main_cause() const;
  bool replicas_came_late() const;  // Whether that is the main cause.

 private:
  enum Cause : std::size_t {
    incident,
    shared_limit,
    partition,
    maximum,
    startup,
    rebalance,
    lingering,
    warm_up,
    policy,
    count
  };

  double busiest_share(std::int32_t replicas) const;
  bool is_near_largest_size(std::int32_t replicas) const;
  Cause cause_of(const Step& step) const;
  Cause largest() const;

  Workload workload_;
  std::int32_t max_replicas_;
  double peak_rate_ = 0;
  double lag_ = 0;
  double late_messages_ = 0;
  std::array<double, count> lag_by_cause_{};
  std::array<double, count> late_by_cause_{};
};

}  // namespace gantry::simulator
