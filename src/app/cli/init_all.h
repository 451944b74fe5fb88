// `gantry init --all`: matches a cluster's groups to workloads, watches them once, and writes their ScaledObjects.
#pragma once

#include "cli/init_run.h"

namespace gantry::cli {

// A group or workload that gets no trigger is listed, and is an error only if no workload has one.
Result<void> run_init_all(const InitOptions& options);

}  // namespace gantry::cli
