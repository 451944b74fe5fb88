// Reasons why a pod cannot have the sidecar with its settings. The chart's templates/_variables.tpl has the same checks,
// in the same order and words.
#pragma once

#include <string>
#include <vector>

#include "injection/settings.h"
#include "yaml/node.h"

namespace gantry::injection {

// FROM-TO, or empty for none. `auto` gives way to a pod that uses one of its ports, and to a flag of the operator's.
std::string broker_port_range(const yaml::Node& spec, const Settings& settings, const Options& options);

// `spec` must have no injected containers. `bypassing` names those whose own NAMESRV_ADDR leads past the sidecar.
// Errors: invalid_argument, for the first conflict.
Result<void> check_conflicts(const yaml::Node& spec, const Settings& settings,
                             const std::vector<std::string>& bypassing);

}  // namespace gantry::injection
