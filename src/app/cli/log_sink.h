// The log of every role.
#pragma once

#include <CLI/App.hpp>

namespace gantry::cli {

// Sends the process's log to standard error. Each entry stays on one line, whatever clients have put into it.
void start_log();

// Adds --log-level and --log-format to a role. They take effect while the command line is parsed.
void add_log_options(CLI::App& command);

// Whether the parsed command line starts a server that runs unattended. Its log must never block it.
bool wants_background_log(const CLI::App& root);

}  // namespace gantry::cli
