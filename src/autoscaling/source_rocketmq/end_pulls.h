// Waits for a message without naming its consumer group, which a broker could create: a pull in the name of the built-in
// TOOLS_CONSUMER is held at the end of each queue. It commits nothing.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <map>
#include <string>

#include "rocketmq/cluster.h"
#include "triggers/source.h"

namespace gantry::source_rocketmq {

struct QueueEnds {
  std::map<wire::MessageQueue, std::int64_t> offsets;
  bool has_unconsumed = false;
};

boost::asio::awaitable<Result<QueueEnds>> read_queue_ends(std::shared_ptr<rocketmq::Cluster> cluster,
                                                          rocketmq::Route route, std::string group);

wire::Command end_pull(const wire::MessageQueue& queue, std::int64_t offset, std::chrono::milliseconds at_most);

// `is_early`: the response came long before the pull's time was over.
triggers::Arrival outcome_of_pull(const wire::Command& response, bool is_early);

}  // namespace gantry::source_rocketmq
