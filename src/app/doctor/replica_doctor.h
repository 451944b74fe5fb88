// Compares the topics, subscription groups and queues of each master in controller mode with those of its slaves.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "doctor/findings.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

struct Replicas {
  std::string master;
  std::vector<std::string> slaves;

  void add(const std::string& address, bool is_master) { (is_master ? master : slaves.emplace_back()) = address; }
};

// `sets`: by broker name. Fails for a slave that differs alike in two readings, 15 s apart. It waits for the second
// only if the first finds a difference.
boost::asio::awaitable<void> check_replicas(std::shared_ptr<rocketmq::Cluster> cluster,
                                            std::map<std::string, Replicas> sets, Findings& findings);

}  // namespace gantry::doctor
