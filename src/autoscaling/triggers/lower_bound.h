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
  scaling::KeptSize kept{};  // It lasts from one hold to the next, because one rolling update can cause several.
};

struct Settlement {
  bool is_held = false;  // The values keep the workload at its size.
  bool grows = false;    // A value asks for more replicas.
  scaling::KeptSize kept{};
};

// `read` must have a gap. Replaces its values by those that may be given to the autoscaler.
//
// One error makes KEDA give up a whole formula. So if `formula_grows`, because one of its triggers has just asked for
// more replicas, a lost server gives no error.
Settlement settle_lower_bound(const TriggerInfo& info, const Scale& scale, const LastResponse& last, TriggerRead& read,
                              bool formula_grows = false);

}  // namespace gantry::triggers
