// Checks whether an orderly group can keep up when a proxy serves it by POP. Each message of a queue then waits for two
// round trips to the broker: its POP and its acknowledgement.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "rocketmq/cluster.h"

namespace gantry::rocketmq {

// Watches the topics for two seconds. Returns a warning for each topic and broker whose busiest queue gets at least half
// of what the round trip from this process allows, or whose rate could not be read. Retry topics are skipped.
boost::asio::awaitable<std::vector<std::string>> ordered_ceiling_warnings(std::shared_ptr<Cluster> cluster,
                                                                          std::set<std::string> topics);

}  // namespace gantry::rocketmq
