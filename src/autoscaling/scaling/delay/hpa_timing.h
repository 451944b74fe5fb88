// When the HPA acts on a trigger's value, in seconds.
#pragma once

#include <algorithm>

namespace gantry::scaling {

struct HpaTiming {
  static constexpr double kDefaultPeriodSeconds = 15;
  static constexpr double kDefaultWindowSeconds = 300;

  // The stabilization window of a scale-down. One that cannot be read counts as 0, so that no hold relies on it.
  double window_s = 0;
  double period_s = kDefaultPeriodSeconds;  // between two syncs; only `gantry up` and the simulator can know another

  // The default window. It is shorter where a short period speeds up a demo.
  double full_window_s() const { return kDefaultWindowSeconds * std::min(1.0, period_s / kDefaultPeriodSeconds); }
};

}  // namespace gantry::scaling
