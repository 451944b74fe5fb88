// The verbs of `gantry controller` that change masters: elect and drain.
#pragma once

#include <CLI/App.hpp>

#include "cli/commands/declarations.h"

namespace gantry::cli {

void declare_controller_masters(CLI::App& controller, Invocation& invocation);

}  // namespace gantry::cli
