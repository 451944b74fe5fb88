// gantry group switch: moves a running group between pull and POP (queueing/mode_record.h).
#pragma once

#include <CLI/CLI.hpp>

#include "cli/commands/declarations.h"

namespace gantry::cli {

void declare_group_switch(CLI::App& group, Invocation& invocation);

}  // namespace gantry::cli
