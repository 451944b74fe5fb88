// How the leader creates a replica set, so that its log shares no epoch with an earlier log of the same name.
//
// A slave cuts its log back to the last epoch that it has in common with its master, and keeps it if there is none. If
// every set began at epoch 1, a broker from before the controllers lost their state would discard all its messages.
#pragma once

#include <cstdint>

#include "controller/elections/replica.h"

namespace gantry::controller {

// The epoch of a new set's first master: the seconds since 2026. Any clock gives a valid epoch with room to grow.
std::int32_t first_master_epoch(std::int64_t wall_ms);

// Writes the application. The first one of a set is written as an import, whose log entry can carry an epoch.
void request_broker_id(Replica& replica, replication::ApplyBrokerId application, Writes::Done done);

}  // namespace gantry::controller
