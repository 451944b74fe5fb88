// Recognizes a scale-in, and a group of serial pollers that is working off the backlog of a failed trial.
#pragma once

#include "scaling/delay/flow.h"

namespace gantry::scaling {

// A smaller loss is the HPA's own doing, as when the surge of a rolling update ends.
inline bool is_scale_in(int32_t from, int32_t to) { return to <= (1 - kDefaultHpaTolerance) * from && to < from; }

// It fell behind after a scale-in, and its replicas are as fast as ever. Such members commit only after their polls,
// which a backlog makes long, so their offsets understate their speed and overstate the wait.
inline bool returns_from_trial(const Flow& flow) {
  return flow.steps_wait && !flow.single_step && flow.follows_scale_in &&
         flow.capacity.basis == Capacity::Basis::measured && flow.capacity.rate >= flow.capacity.best.at_least;
}

}  // namespace gantry::scaling
