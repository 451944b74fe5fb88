// The checks of `gantry doctor` that concern the clients of each consumer group.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "doctor/group_checks.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

// Warns of each active POP group that a scaler would see as idle while its consumers are busy, and of clients that can
// lose retries. Adds nothing for other groups.
boost::asio::awaitable<void> check_consumer_groups(std::shared_ptr<rocketmq::Cluster> cluster,
                                                   const std::vector<MasterGroups>& masters, Findings& findings);

}  // namespace gantry::doctor
