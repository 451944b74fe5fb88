// How an HPA's `behavior` and a delay target fit together.
#pragma once

#include <cstdint>

#include "scaling/delay/hpa_timing.h"
#include "scaling/spec.h"

namespace gantry::scaling {

// The scale-down window that `gantry init` writes. A delay target times its own scale-ins, and waits longer than this
// anyway. But within its tolerance the HPA proposes the pods that exist, whatever the trigger asks for, and in a rollout
// one can be missing at several syncs in a row.
inline constexpr int32_t kDelayTargetWindowSeconds = 60;
// The period of its scale-up policy, which allows a step of any size at each of the HPA's syncs.
inline constexpr auto kOneStepPeriodSeconds = static_cast<int32_t>(HpaTiming::kDefaultPeriodSeconds);

inline HpaTiming timing_of(const ScaledObjectSpec& spec) {
  return {.window_s = static_cast<double>(spec.scale_down.stabilization_window_s),
          .period_s = static_cast<double>(spec.hpa_sync_period_ms) / 1'000};
}

// Gives `spec` the behavior that `gantry init` writes for delay targets: that window, and a scale-up in one step.
inline void use_delay_behavior(ScaledObjectSpec& spec) {
  spec.has_behavior = true;
  spec.scale_down.stabilization_window_s = kDelayTargetWindowSeconds;
  spec.scale_up.policies = {{PolicyType::pods, spec.max_replica_count, kOneStepPeriodSeconds}};
}

}  // namespace gantry::scaling
