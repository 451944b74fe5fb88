#include "net/fatal_error.h"

#include <spdlog/spdlog.h>

#include <cstdio>

#include "base/escape.h"
#include "net/background_log.h"

namespace gantry::net {
namespace {

bool logs_fatal_errors = false;

}  // namespace

void print_fatal_error(std::string_view command, std::string_view message) {
  if (logs_fatal_errors || !flush_background_log()) return spdlog::error("{}: {}", command, message);
  std::fputs(fmt::format("{}: {}\n", command, escape_text(message)).c_str(), stderr);
}

void send_fatal_errors_to_log() { logs_fatal_errors = true; }

}  // namespace gantry::net
