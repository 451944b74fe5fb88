// Decides what follows from a lag that is only a lower bound, for every source and every caller. Pure.
//
// It can activate and grow a workload. Where it asks for nothing more, the workload keeps its size: through an error if a
// server is lost, which lets a fallback apply, and otherwise through the value at which the HPA changes nothing.
#pragma once

#include <optional>
#include <vector>

#include "triggers/source.h"

namespace gantry::triggers {

// What a trigger last returned.
struct LastResponse {
  std::vector<std::optional<double>> values;  // In the order of its metrics.
  bool is_active = false;
  bool was_held = false;
};

// `read` must have a gap. Replaces its values by those that may be given to the autoscaler. Returns whether they hold the
// workload at its size.
bool settle_lower_bound(const TriggerInfo& info, const Scale& scale, const LastResponse& last, TriggerRead& read);

}  // namespace gantry::triggers
