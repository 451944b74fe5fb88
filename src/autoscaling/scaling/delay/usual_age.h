// Tracks how old a group's oldest messages are when nothing waits.
//
// With slow handlers, an offset always trails by about one handling time. That age is no backlog. It is taken to be the
// lowest recent age, and may rise only slowly, so that a real backlog does not become normal.
#pragma once

#include <algorithm>
#include <cmath>
#include <optional>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

class UsualAge {
 public:
  // Call with each reading, once its waits are measured. Times must not decrease.
  void update(double now_s, const Flow& flow) {
    const double step_s = now_s - last_s_;
    last_s_ = now_s;
    if (!flow.rates_known || flow.arrived <= 0) return;
    const double age_s = flow.common_age_s, target_s = flow.scales.target;
    recent_s_ = std::lerp(age_s, recent_s_.value_or(age_s), std::exp(-step_s / TimeScales::kMinute));
    const double highest_s = is_settled_ ? usual_s_ + step_s * target_s / kRiseByTargetSeconds : target_s;
    usual_s_ = std::min({*recent_s_, highest_s, target_s / 4});
    is_settled_ = flow.average_known;
  }

  double seconds() const { return usual_s_; }
  bool is_known() const { return recent_s_.has_value(); }

 private:
  static constexpr double kRiseByTargetSeconds = 14'400;

  std::optional<double> recent_s_;
  double usual_s_ = 0;
  bool is_settled_ = false;  // In the first minute, the ages still grow to their usual size.
  double last_s_ = 0;
};

}  // namespace gantry::scaling
