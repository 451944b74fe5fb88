// Turns the messages of a POP retry topic into messages of the group's ordinary retry topic.
#pragma once

#include <deque>
#include <string_view>

#include "base/error.h"
#include "wire/command.h"

namespace gantry::pull_via_pop {

// One SEND_MESSAGE for each of the records, which the consumers will see as messages of `topic`. A record that belongs to
// another group with the same retry topic is left out.
Result<std::deque<wire::Command>> returned_retries(std::string_view records, std::string_view group,
                                                   std::string_view topic);

}  // namespace gantry::pull_via_pop
