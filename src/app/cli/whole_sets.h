// Makes a change of a topic or group reach every replica, so that a change of master cannot undo it, and no other broker.
//
// `brokers` names the replica sets that a change concerns. If it is empty, the change concerns all.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "rocketmq/cluster.h"

namespace gantry::cli {

struct Slave {
  std::string broker;
  std::string address;
  std::string master;  // its master's address
};

// Fails if another cluster's or set's broker responds at the address of a master. Call it before the first change.
boost::asio::awaitable<Result<void>> confirm_masters(std::shared_ptr<rocketmq::Cluster> cluster,
                                                     std::set<std::string> brokers);

// Slaves copy definitions and offsets from their master at intervals. This waits until `has_change` is true for each
// slave that runs, and prints a warning for those that are left after 15 s.
boost::asio::awaitable<void> wait_for_slaves(std::shared_ptr<rocketmq::Cluster> cluster, std::set<std::string> brokers,
                                             std::function<boost::asio::awaitable<bool>(Slave)> has_change);

// The addresses of all slaves, which each need a deletion of their own. It fails if a replica is down or the replicas
// cannot be listed, unless `is_forced`, which leaves those out with a warning.
boost::asio::awaitable<Result<std::set<std::string>>> slaves_for_deletion(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                          std::set<std::string> brokers,
                                                                          bool is_forced);

// Sends the request to every slave, and returns the first error.
boost::asio::awaitable<Result<void>> send_to_slaves(std::shared_ptr<rocketmq::Cluster> cluster,
                                                    std::set<std::string> slaves, wire::Command request);

}  // namespace gantry::cli
