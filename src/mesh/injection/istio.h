// How injection fits the sidecar into a pod that also has Istio's containers.
#pragma once

#include <cstddef>
#include <string>

#include "injection/settings.h"
#include "yaml/node.h"

namespace gantry::injection {

// How many init containers must run before the sidecar, because it needs the network that they set up.
std::size_t containers_before_sidecar(const yaml::Node& spec);

// The value of `gantry sidecar capture --mesh-user`, or an empty string if the default is right.
std::string mesh_user(const yaml::Node& spec, const Settings& settings);

}  // namespace gantry::injection
