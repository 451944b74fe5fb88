// Triggers whose values a ScaledObject combines with scalingModifiers.formula. Pure.
//
// KEDA ignores the threshold of such a trigger, so its queue cap must follow the formula instead.
#pragma once

#include <cstdint>
#include <string_view>

#include "triggers/definition.h"

namespace gantry::triggers {

// The messages for one replica: the target, times the formula's largest constant divisor. A factor of 0.01 counts as a
// divisor of 100. At least the default lagThreshold, which is also the result for a target that is no number.
std::int64_t formula_threshold(std::string_view formula, std::string_view target);

// Whether the trigger measures lag, and has neither a threshold of its own nor an option that depends on one.
bool takes_formula_threshold(const TriggerDefinition& definition);

}  // namespace gantry::triggers
