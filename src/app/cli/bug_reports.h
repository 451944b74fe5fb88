// Makes bugs visible in the running program: internal errors are logged and counted, and a crash prints its stack.
#pragma once

namespace gantry::cli {

// Call it once, before threads start. With GANTRY_ABORT_ON_INTERNAL_ERROR=1 in the environment, as in the tests, an
// internal error aborts the process.
void start_bug_reports(const char* program_path);

}  // namespace gantry::cli
