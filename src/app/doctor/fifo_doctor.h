// Finds the FIFO topics whose message groups can move to other queues when a broker stops.
//
// A broker without slaves leaves the topic's route when it stops. Only an order configuration keeps its queues in the
// count, and a name server ignores that unless it has orderMessageEnable=true.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <vector>

#include "doctor/group_checks.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

// Adds nothing if no FIFO topic is on several brokers of which one lacks slaves.
boost::asio::awaitable<void> check_fifo_topics(std::shared_ptr<rocketmq::Cluster> cluster,
                                               const std::vector<MasterGroups>& masters, Findings& findings);

}  // namespace gantry::doctor
