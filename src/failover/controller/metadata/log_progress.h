// Reads from a broker's responses how far its log is confirmed and indexed. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/error.h"
#include "wire/command.h"

namespace gantry::controller {

struct LogProgress {
  std::int64_t end = 0;
  std::int64_t confirmed = 0;  // The lowest offset that a connection of an in-sync slave has acknowledged.
};
// Empty unless the broker responded to GET_BROKER_HA_STATUS as a master.
std::optional<LogProgress> log_progress_of(const Result<wire::Command>& ha_status);

// One integer in the response to GET_BROKER_RUNTIME_INFO.
std::optional<std::int64_t> runtime_number(const Result<wire::Command>& runtime_info, std::string_view name);

}  // namespace gantry::controller
