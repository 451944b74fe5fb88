// Finds out where a node is that has opened a Raft connection, for the cases that the transport cannot settle alone: the
// node became a member while this one was stopped, or it sends no ticket, as in a rolling upgrade from 0.10.0.
#pragma once

#include <functional>
#include <string>

#include "base/error.h"
#include "controller/config/config.h"
#include "raft/transport.h"
#include "raft/types.h"
#include "remoting/client.h"

namespace gantry::controller {

// Takes the node's address from `members`, or else from the first of them and of the configured peers that knows it.
// Then requests the identity of the controller there. Runs on the service's thread. `client` must outlive the requests.
void look_up_peer(remoting::Client& client, const Config& config, const raft::Members& members, raft::NodeId node,
                  raft::Transport::PeerFound done);

}  // namespace gantry::controller
