// The record of a group's arrivals that the planner replays. Amounts are weighted messages, and times are seconds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace gantry::scaling {

// It keeps 300 equal steps. With a target of 30 s or more they cover at least 75 minutes, and so an hourly batch.
class ArrivalLog {
 public:
  static constexpr size_t kLevelSteps = 4;  // The mean of these steps is the level from which a burst rises.

  // Forgets all arrivals. The length of a step follows from `target_s`.
  void restart(double now_s, double total, double target_s);
  // `total` counts all arrivals so far. Neither argument may decrease. Call restart() first.
  void add(double now_s, double total);

  double step_s() const { return step_s_; }
  double length_s() const { return open_s() + (static_cast<double>(totals_.size() - 1) * step_s_); }
  // These two cover the last `last_s`, or the whole log if that is shorter.
  double amount(double last_s) const;
  double rate(double last_s) const;

  struct Burst {
    double amount = 0;
    double rise = 0;  // the part above the level before it
  };
  // The largest amount and the largest rise in any `steps` successive steps.
  Burst largest_burst(size_t steps) const;

  // Replays the last `last_s` against a constant `throughput`, from `backlog` on. Returns how often the wait exceeded
  // `wait_s`. A backlog must end before the next one counts.
  int32_t count_misses(double throughput, double wait_s, double last_s, double backlog = 0) const;

 private:
  double open_s() const { return now_s_ - last_step_s_; }

  std::vector<double> totals_;  // at the end of each step, oldest first
  double step_s_ = 0;
  double last_step_s_ = 0;
  double now_s_ = 0;
  double total_ = 0;  // at now_s_
};

}  // namespace gantry::scaling
