#include "cli/bug_reports.h"

#include <absl/debugging/failure_signal_handler.h>
#include <absl/debugging/symbolize.h>
#include <spdlog/spdlog.h>

#include <csignal>
#include <cstdlib>
#include <string_view>

#include "base/invariant.h"

namespace gantry::cli {

void start_bug_reports([[maybe_unused]] const char* program_path) {
  const char* aborts = std::getenv("GANTRY_ABORT_ON_INTERNAL_ERROR");
  if (aborts == nullptr || std::string_view(aborts) != "1") {
    survive_internal_errors([](std::string_view line) { spdlog::error("{}", line); });
  }
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)  // The sanitizers print better reports.
  absl::InitializeSymbolizer(program_path);
  // Abseil treats SIGTERM as a failure too, but it is the normal way to stop a command.
  struct sigaction on_terminate = {};
  sigaction(SIGTERM, nullptr, &on_terminate);
  absl::InstallFailureSignalHandler({});
  sigaction(SIGTERM, &on_terminate, nullptr);
#endif
}

}  // namespace gantry::cli
