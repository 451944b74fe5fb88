// Triggers whose values a ScaledObject combines with scalingModifiers.formula. Pure.
#pragma once

#include "triggers/delay_options.h"

namespace gantry::triggers {

// With a formula, KEDA ignores each trigger's threshold, so the default one must not cap the lag. A threshold that the
// user wrote still does, and some options need one.
inline void read_for_formula(TriggerDefinition& definition) {
  const auto needs_threshold = [](const Parameters::value_type& option) {
    return option.first.starts_with("lagThreshold") || option.first.starts_with("limitTo") ||
           option.first.starts_with("ensureEven") || option.first == "query";
  };
  if (!has_delay_options(definition) && std::ranges::none_of(definition.metadata, needs_threshold))
    definition.target_in_hpa = true;
}

}  // namespace gantry::triggers
