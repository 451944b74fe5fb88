// The checks of `gantry doctor` for a RocketMQ cluster: its name servers, brokers and controllers.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "doctor/findings.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

// Checks everything that the name servers list. `controllers` are checked beside those that the brokers name.
boost::asio::awaitable<Findings> diagnose_cluster(std::shared_ptr<rocketmq::Cluster> cluster,
                                                  std::set<std::string> controllers);

// Checks these controllers and their brokers, without a name server.
boost::asio::awaitable<Findings> diagnose_controllers(std::shared_ptr<rocketmq::Cluster> cluster,
                                                      std::vector<std::string> addresses);

}  // namespace gantry::doctor
