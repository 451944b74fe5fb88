// Triggers whose values a ScaledObject combines with scalingModifiers.formula. Pure.
//
// KEDA ignores the threshold of such a trigger, so its queue cap must follow the formula instead.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "triggers/definition.h"

namespace gantry::triggers {

// The messages for one replica: the target, times the formula's largest constant divisor. A factor of 0.01 counts as a
// divisor of 100. At least the default lagThreshold, which is also the result for a target that is no number.
std::int64_t formula_threshold(std::string_view formula, std::string_view target);

// The least value of one trigger that passes a formula's activationTarget. Empty if the formula may then ask for more than
// one replica, as it can if all its `triggers` have that value. Only a sum or a function of the triggers, with one
// constant factor or divisor, is understood.
std::optional<double> activating_value(std::string_view formula, std::string_view target, std::string_view activation,
                                       std::size_t triggers);

inline constexpr std::string_view kNoVisitUnderFormula =
    "There is no daily visit, because a value that passes the formula's activationTarget could ask for several "
    "replicas.";

// Whether the trigger measures lag, and has neither a threshold of its own nor an option that depends on one.
bool takes_formula_threshold(const TriggerDefinition& definition);

}  // namespace gantry::triggers
