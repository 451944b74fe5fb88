// Finds a slave whose log holds other messages than its master's at the same offsets.
//
// Apache's broker leaves the bytes that it truncates on its disk. If it crashes before it has overwritten them, it
// recovers them, and counts as in sync. Such a tail begins where an epoch begins.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "controller/metadata/broker_call.h"

namespace gantry::controller {

inline constexpr std::string_view kOtherMessagesRemedy =
    "it has recovered messages that it had discarded; stop it, move its store aside, and start it again";

// Compares the first message of each of the master's last three epochs that have one. `done` gets the offset of one
// that differs. A message that either broker does not return is no evidence.
void find_other_messages(const BrokerCall& call, const std::string& master, const std::string& slave,
                         std::function<void(std::optional<std::int64_t>)> done);

}  // namespace gantry::controller
