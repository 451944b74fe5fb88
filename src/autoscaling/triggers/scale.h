// How the autoscaler turns a trigger's value into a size, as far as a lower bound needs to know it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "scaling/delay/hpa_timing.h"
#include "scaling/kept_size.h"

namespace gantry::triggers {

struct Scale {
  enum class Kind {
    per_replica,  // The value is divided by the target: AverageValue.
    total,        // The size is multiplied by value / target: Value.
    opaque,       // A formula, or an unknown target. A higher value is taken to ask for no fewer replicas.
    jobs,         // No value stops a running job.
  };

  Kind kind = Kind::per_replica;
  std::optional<std::int32_t> replicas{};            // Empty if it is unknown.
  std::optional<double> target{};                    // Replaces the trigger's own.
  double tolerance = scaling::kDefaultHpaTolerance;  // The HPA's, for a scale-down.
  bool awaits_hpa = false;                           // The replicas are unknown only until a new HPA's first sync.
  std::string formula_object{};                      // Names the ScaledObject, if a formula combines its triggers.
  scaling::HpaTiming hpa{};
  // The value that starts one replica. Empty if a formula's activation needs a value that may ask for several.
  std::optional<double> activating_value = 1;
};

}  // namespace gantry::triggers
