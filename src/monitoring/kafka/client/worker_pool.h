// The threads on which all Kafka readers of a process make their blocking calls. Thread-safe.
//
// A task never waits for another, because that one may be blocked by an unresponsive cluster. The pool starts a thread
// whenever all are busy, so its callers bound it: each reader has at most a few tasks. Idle threads end.
#pragma once

#include <chrono>
#include <functional>

namespace gantry::kafka {

inline constexpr std::chrono::milliseconds kWorkerTickInterval{500};

void run_on_worker(std::function<void()> task);

// Runs the task within kWorkerTickInterval. Periodic work of all readers thereby shares one wake-up.
void run_at_next_tick(std::function<void()> task);

}  // namespace gantry::kafka
