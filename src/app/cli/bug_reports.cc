#include "cli/bug_reports.h"

#include <absl/debugging/failure_signal_handler.h>
#include <absl/debugging/stacktrace.h>
#include <absl/debugging/symbolize.h>
#include <execinfo.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <string_view>

#include "base/invariant.h"
#include "net/background_log.h"

namespace gantry::cli {
namespace {

// Abseil's own unwinder follows frame pointers, so it stops in a system library. glibc's uses unwind tables.
[[maybe_unused]] int unwind_stack(void** frames, int* sizes, int frames_max, int /*skipped*/, const void* /*context*/,
                                  int* dropped) {
  const int count = backtrace(frames, frames_max);
  if (sizes != nullptr) std::fill_n(sizes, count, 0);
  if (dropped != nullptr) *dropped = 0;
  return count;
}

}  // namespace

void start_bug_reports([[maybe_unused]] const char* program_path) {
  const char* aborts = std::getenv("GANTRY_ABORT_ON_INTERNAL_ERROR");
  if (aborts == nullptr || std::string_view(aborts) != "1") {
    survive_internal_errors([](std::string_view line) { spdlog::error("{}", line); });
  }
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)  // The sanitizers print better reports.
  absl::InitializeSymbolizer(program_path);
  std::array<void*, 1> frames{};
  backtrace(frames.data(), 1);  // The first call loads a library, which is not safe in a signal handler.
  absl::SetStackUnwinder(unwind_stack);
  // Abseil treats SIGTERM as a failure too, but it is the normal way to stop a command.
  struct sigaction on_terminate = {};
  sigaction(SIGTERM, nullptr, &on_terminate);
  absl::FailureSignalHandlerOptions options;
  options.writerfn = [](const char* /*text*/) { net::flush_background_log(); };
  absl::InstallFailureSignalHandler(options);
  sigaction(SIGTERM, &on_terminate, nullptr);
#endif
}

}  // namespace gantry::cli
