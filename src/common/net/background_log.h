// Writes a server's log on a thread of its own, so that a stalled reader of standard error blocks no event loop.
#pragma once

#include <cstdint>

namespace gantry::net {

// Moves the default logger's sink to that thread. Call it once, before other threads start. When 4,096 lines wait, each
// new one replaces the oldest.
void start_background_log();

// Waits until the lines logged so far are written, for at most two seconds. If it returns false, standard error is
// blocked, and so is any other write to it. It is safe in a signal handler, and without a background log.
bool flush_background_log();

std::uint64_t dropped_log_lines();

}  // namespace gantry::net
