// What injection adds to a pod. The chart's templates/injection.yaml builds the same in CEL.
#pragma once

#include <boost/json/array.hpp>
#include <string_view>

#include "injection/settings.h"

namespace gantry::injection {

inline constexpr std::string_view kSidecarName = "gantry-sidecar";
inline constexpr std::string_view kCaptureName = "gantry-capture";
inline constexpr std::string_view kVolumePrefix = "gantry-sidecar-";

// The capture container, if any, and the sidecar.
boost::json::array init_containers(const Settings& settings, const Options& options, const std::string& mesh_user);
boost::json::array secret_volumes(const Settings& settings);

}  // namespace gantry::injection
