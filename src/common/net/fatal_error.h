// Reports the error that ends a command.
#pragma once

#include <string_view>

namespace gantry::net {

// Writes "COMMAND: MESSAGE" to standard error, with control characters escaped.
void print_fatal_error(std::string_view command, std::string_view message);

// From now on those errors are log entries, so that a structured log has no other lines. Call it before threads start.
void send_fatal_errors_to_log();

}  // namespace gantry::net
