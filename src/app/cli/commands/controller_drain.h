// `gantry controller drain`: moves mastership away from a broker or a host, so that it can be stopped.
#pragma once

#include <CLI/App.hpp>

#include "cli/commands/declarations.h"

namespace gantry::cli {

void declare_controller_drain(CLI::App& controller, Invocation& invocation);

}  // namespace gantry::cli
