// What all pods of the closed loop call, such as a database or an API, and the retries of the calls that fail.
#pragma once

#include <algorithm>
#include <array>
#include <queue>

#include "loop_scenario.h"

namespace gantry::scaling::loop {

class Dependency {
 public:
  explicit Dependency(const Scenario& scenario)
      : scenario_(scenario), busy_s_(scenario.shared_calls ? scenario.duration : 0) {}

  // The calls of the last second decide how much slower those of second `t` are.
  void advance(int t) {
    if (scenario_.rejects_beyond > 0) tokens_ = std::min(tokens_, scenario_.rejects_beyond) + scenario_.rejects_beyond;
    if (!scenario_.shared_calls || t == 0) return;
    load_ = std::lerp(load_, std::max(1.0, busy_s_[t - 1] / scenario_.shared_calls(t)), 0.5);
  }

  // How long a call takes that would take `seconds` alone.
  double call(double start_s, double seconds) {
    seconds *= load_ * (1 + scenario_.contention * (std::min(load_, 20.0) - 1));
    const double end_s = start_s + seconds;
    for (auto t = static_cast<size_t>(start_s); t < busy_s_.size() && static_cast<double>(t) < end_s; ++t)
      busy_s_[t] += std::min(end_s, static_cast<double>(t + 1)) - std::max(start_s, static_cast<double>(t));
    return seconds;
  }

  // Whether a call is rejected at once.
  bool rejects(double at_s) {
    if (scenario_.is_down && scenario_.is_down(at_s)) return true;
    if (scenario_.rejects_beyond <= 0) return false;
    if (tokens_ < 1) return true;
    --tokens_;
    return false;
  }

 private:
  const Scenario& scenario_;
  std::vector<double> busy_s_;  // the mean number of calls in progress, by second
  double load_ = 1;
  double tokens_ = 0;
};

// Failed messages wait for RocketMQ's delay levels, and then return through the group's one retry queue.
class RetrySchedule {
 public:
  struct Retry {
    double due_s = 0;
    int attempts = 0;

    auto operator<=>(const Retry&) const = default;
  };

  void add(double failed_s, int attempts) {
    constexpr std::array kDelaysSeconds{10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1'200, 1'800};
    if (attempts <= std::ssize(kDelaysSeconds)) waiting_.emplace(failed_s + kDelaysSeconds.at(attempts - 1), attempts);
  }

  std::optional<Retry> take_due(double before_s) {
    if (waiting_.empty() || waiting_.top().due_s >= before_s) return std::nullopt;
    const Retry next = waiting_.top();
    waiting_.pop();
    return next;
  }

 private:
  std::priority_queue<Retry, std::vector<Retry>, std::greater<>> waiting_;
};

}  // namespace gantry::scaling::loop
