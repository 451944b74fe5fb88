// Counts the messages that a POP group's consumers hold. An Apache broker commits the offset when it hands a message
// out, so they are missing from its lag. Each consumer is asked through a broker, with GET_CONSUMER_RUNNING_INFO:
// Gantry's proxy responds for gRPC and converted consumers, and Java's POP consumers respond themselves.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "backlog/held_by_pop.h"
#include "rocketmq/cluster.h"
#include "rocketmq/report_query.h"

namespace gantry::lag {

// `lists` are those of the brokers whose figures lack the held messages.
boost::asio::awaitable<Held> read_held(std::shared_ptr<rocketmq::Cluster> cluster, std::string topic, std::string group,
                                       std::vector<rocketmq::MemberList> lists, rocketmq::Deadline deadline);

}  // namespace gantry::lag
