// What a caller without credentials can do to this controller, for the start-up log and `gantry doctor`.
#pragma once

#include <optional>
#include <string>

#include "controller/config/config.h"

namespace gantry::controller {

struct Exposure {
  std::string problem;
  std::string advice;
};

// Empty with TLS, or if the controller listens only on loopback.
std::optional<Exposure> exposure_of(const Config& config);

}  // namespace gantry::controller
