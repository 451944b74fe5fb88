// Reads what observe mode exported about one workload, for `gantry simulate --observed`.
#pragma once

#include "cli/prometheus_load.h"
#include "simulator/observation.h"

namespace gantry::cli {

// `object` is NAMESPACE/NAME. The result does not depend on which pods of the scaler ran, or how many. Blocks.
Result<simulator::Observation> read_observation(const PrometheusOptions& options, const std::string& object);

}  // namespace gantry::cli
