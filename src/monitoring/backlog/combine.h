// Turns facts into a lag, for the scaler, the exporter and the commands alike.
//
// A missing broker or report makes the lag a lower bound. A missing detail leaves its own figure unknown, and makes the
// lag an estimate if it could have changed it.
#pragma once

#include "backlog/group_memory.h"
#include "backlog/pair_facts.h"
#include "backlog/reading.h"

namespace gantry::lag {

LagReading combine(PairFacts facts, GroupMemory& memory, std::int64_t now_ms);

// The steps of combine() by which a fetcher decides on further requests.

// Whether this reading of the broker shows that the group uses POP.
bool shows_pop(const FactsAtBroker& broker);
// Sets the profile's mode from all the evidence so far. It may be called again with more.
void settle_mode(const std::string& topic, const std::string& group, FactsAtBroker& broker, GroupMemory& memory,
                 std::int64_t now_ms);
GroupState group_state(const FactsAtBroker& broker, bool needs_age, bool needs_consumers);
// Whether only the consumers can report the messages that they hold.
bool lacks_held(const FactsAtBroker& broker);

}  // namespace gantry::lag
