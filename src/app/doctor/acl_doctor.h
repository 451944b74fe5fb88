// The checks of `gantry doctor` for brokers that store ACL 2.0 users or policies.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "doctor/findings.h"
#include "rocketmq/cluster.h"
#include "wire/bodies/route.h"

namespace gantry::doctor {

// Adds nothing for a broker without a user store, or one that does not show its configuration to this user.
boost::asio::awaitable<void> check_acl(std::shared_ptr<rocketmq::Cluster> cluster, std::string what,
                                       std::string address, Findings& findings);

// Names the users whose password, type, status or policy differs between the brokers of one cluster, or that some of
// them lack. Brokers that do not show their users are left out.
boost::asio::awaitable<void> check_users_agree(std::shared_ptr<rocketmq::Cluster> cluster, wire::ClusterInfo info,
                                               Findings& findings);

}  // namespace gantry::doctor
