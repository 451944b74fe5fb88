// Finds the retries that an ordered group would never get, because an ordered POP does not read the retry topics.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>
#include <vector>

#include "doctor/findings.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

// Adds a finding for each retry topic in which messages wait for an ordered group. Adds nothing for brokers that do not
// list their groups to this user.
boost::asio::awaitable<void> check_stranded_retries(std::shared_ptr<rocketmq::Cluster> cluster, Findings& findings);

// The warnings for a user who is about to make `group` ordered. Empty if that is known to strand nothing.
boost::asio::awaitable<std::vector<std::string>> warnings_before_ordering(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                          std::string group);

}  // namespace gantry::doctor
