// The recent mean of a handling time. It smooths out chance, but follows a real change at once.
#pragma once

#include <algorithm>
#include <cmath>

namespace gantry::scaling {

class NoisyMean {
 public:
  // `mean` is positive, and covers the `messages` of the last minute. `step_s` has passed since the last call.
  void add(double mean, double messages, double step_s) {
    // A long tail makes the mean of n messages vary by several times 1 / sqrt(n).
    const double chance = 5 / std::sqrt(std::max(messages, 1.0)) + 0.05;
    const bool has_changed = mean_ == 0 || std::abs(std::log(mean / mean_)) > chance;
    const double added = std::max(messages, 1.0) * (has_changed ? 1 : std::min(1.0, step_s / 60));
    messages_ = (has_changed ? 0 : messages_ * std::exp(-step_s / kMemorySeconds)) + added;
    mean_ = std::lerp(mean_, mean, added / messages_);
  }

  double value() const { return mean_; }  // 0 until the first call

 private:
  static constexpr double kMemorySeconds = 300;

  double mean_ = 0;
  double messages_ = 0;  // older ones count less
};

}  // namespace gantry::scaling
