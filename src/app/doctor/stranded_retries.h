// Finds the retries that an ordered group would never get, because an ordered POP does not read the retry topics.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "doctor/group_checks.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

// Adds a finding for each retry topic in which messages wait for an ordered group.
boost::asio::awaitable<void> check_stranded_retries(std::shared_ptr<rocketmq::Cluster> cluster,
                                                    const std::vector<MasterGroups>& masters, Findings& findings);

// What making a group ordered would do to its retries. Both are empty if that is known to strand nothing.
struct OrderingRisk {
  std::string stranded;  // the messages that are known to wait
  std::string unknown;   // why more may wait
};

boost::asio::awaitable<OrderingRisk> risk_of_ordering(std::shared_ptr<rocketmq::Cluster> cluster, std::string group);

}  // namespace gantry::doctor
