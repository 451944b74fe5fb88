// Turns the controllers' status responses into findings about failover, for `gantry controller status` and
// `gantry doctor`.
#pragma once

#include <boost/json/array.hpp>
#include <vector>

#include "doctor/controller_group.h"
#include "doctor/findings.h"

namespace gantry::doctor {

// Objects with kind, critical, message and advice. Each kind comes from one controller, preferably the leader.
boost::json::array controller_alerts(const std::vector<NodeAnswer>& answers);

// Adds the alerts, and the controllers that do not receive every broker's heartbeats.
void advise_on_failover(const std::vector<NodeAnswer>& answers, Findings& findings);

}  // namespace gantry::doctor
