// The check of `gantry doctor` for brokers that store ACL 2.0 users or policies, but do not apply them.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "doctor/findings.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

// Adds nothing for a broker without a user store, or one that does not show its configuration to this user.
boost::asio::awaitable<void> check_acl(std::shared_ptr<rocketmq::Cluster> cluster, std::string what,
                                       std::string address, Findings& findings);

}  // namespace gantry::doctor
