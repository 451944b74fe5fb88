// Reads a broker's heartbeat (904) straight from its frame. Nearly all requests to a controller are heartbeats, and the
// general way, through wire::Command and handlers/heartbeat.cc, takes four times the instructions.
#pragma once

#include <optional>
#include <string_view>

#include "controller/heartbeats/liveness.h"

namespace gantry::controller {

// Takes only a valid one-way heartbeat whose JSON header is laid out as Apache's brokers write it. The result has views
// of `frame`, and no connection. nullopt for any other frame, which must then go the general way.
std::optional<Heartbeat> read_usual_heartbeat(std::string_view frame);

}  // namespace gantry::controller
