// The replica count that a trigger asks for when it means "no change", under a lower bound or a delay target.
//
// If a request is within its tolerance of the number of pods, the HPA adopts that number, and in a rolling update that
// includes the surge. A trigger that then asked for the new size would add a surge at each sync. So the kept size does
// not follow a rise that the HPA can make by itself. It does follow an operator or another trigger, at least as far as
// is needed for the HPA to leave their size alone. The HPA adopts a missing pod in the same way, and the kept size
// does not follow that either.
#pragma once

#include <cstdint>

namespace gantry::scaling {

inline constexpr double kDefaultHpaTolerance = 0.1;

class KeptSize {
 public:
  // `size` is the workload's, and `requested` what the trigger last asked for, or 0. `tolerance` is the HPA's for a
  // scale-down. The result exceeds `size` only if the HPA has shrunk the workload although nobody requested that.
  int32_t update(int32_t size, int32_t requested, double tolerance = kDefaultHpaTolerance);

 private:
  int32_t size_ = 0;  // these two at the last update
  int32_t kept_ = 0;
};

}  // namespace gantry::scaling
