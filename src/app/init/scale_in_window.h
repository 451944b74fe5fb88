// When the scaler, instead of the HPA's scale-down window, times a workload's scale-in. Pure.
//
// A delay target holds its size for as long as that pays, so a long window on top of it only costs replicas. Any other
// trigger, and a fallback, follows each reading at once, and needs the window.
#pragma once

#include <vector>

#include "kube/trigger.h"
#include "yaml/node.h"

namespace gantry::init {

bool has_delay_target(const kube::Trigger& trigger);

// Whether a ScaledObject with these triggers can have a short window.
bool scaler_times_scale_in(const std::vector<kube::Trigger>& triggers, bool has_fallback);

// Gives an HPA's `behavior` the short window, and a scale-up in one step unless it limits that already. Returns false, and
// changes nothing, if it names a window.
bool shorten_window(yaml::Node& behavior, std::int32_t max_replicas);

// The same for the `spec` of a ScaledObject.
bool shorten_window_in_spec(yaml::Node& spec, std::int32_t max_replicas);

}  // namespace gantry::init
