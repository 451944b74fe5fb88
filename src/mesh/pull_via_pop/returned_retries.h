// Turns the messages of a POP retry topic into messages of the group's ordinary retry topic.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "wire/command.h"
#include "wire/headers/send.h"

namespace gantry::pull_via_pop {

// One SEND_MESSAGE for each of the records, which the consumers will see as messages of `topic`. A record that belongs to
// another group with the same retry topic is left out.
Result<std::deque<wire::Command>> returned_retries(std::string_view records, std::string_view group,
                                                   std::string_view topic);

// When a message of a POP retry topic is sent back, Apache's broker records that topic as its origin, and consumers then
// find no handler for it. Returns the SEND_MESSAGE that replaces such a send-back, or nothing for any other `record`.
std::optional<wire::Command> corrected_send_back(std::string_view record,
                                                 const wire::ConsumerSendMsgBackRequestHeader& send_back);

// These correct an origin that a broker has recorded already. Damaged records stay as they are.
void correct_origin(std::string& properties, std::string_view group);
void correct_origins(std::string& records, std::string_view group);

}  // namespace gantry::pull_via_pop
