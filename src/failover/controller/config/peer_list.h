// "n0-host:port;n1-host:port": controllers with their names, as the option --peers and controllerDLegerPeers have them.
#pragma once

#include <string_view>
#include <vector>

#include "base/error.h"
#include "controller/config/config.h"

namespace gantry::controller {

// Errors: invalid_argument, with the entry and what is wrong with it. Of an empty text nothing.
Result<std::vector<Peer>> parse_peers(std::string_view text);

// "n0-host:port;n1-host:port", ascending by name: equal for configurations that mean the same.
std::string peers_text(const Config& config);

}  // namespace gantry::controller
