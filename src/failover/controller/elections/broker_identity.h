// Keeps the leader's requests away from a broker that has only taken over a member's address, as when a pod's IP is
// reused. Role notices and metadata requests name no cluster and no replica set, so any broker would obey them.
#pragma once

#include <string>

#include "controller/elections/replica.h"
#include "controller/metadata/broker_call.h"

namespace gantry::controller {

// Returns a call for the brokers of one replica set. A member's recent heartbeat vouches for its address, and costs no
// request. Any other address must first show the set's log (GET_BROKER_EPOCH_CACHE), within the request's timeout.
// Otherwise the request is not sent, and fails. `replica` must outlive the responses.
BrokerCall members_only(BrokerCall call, const Replica& replica, std::string broker_name);

}  // namespace gantry::controller
