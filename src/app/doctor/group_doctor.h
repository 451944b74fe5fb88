// The checks of `gantry doctor` that concern the clients of each consumer group.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "doctor/findings.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

// Warns of each active POP group that a scaler would see as idle while its consumers are busy, and of clients that can
// lose retries, and finds stranded retries. Adds nothing for other groups, or for brokers that do not list their
// offsets to this user.
boost::asio::awaitable<void> check_consumer_groups(std::shared_ptr<rocketmq::Cluster> cluster, Findings& findings);

}  // namespace gantry::doctor
