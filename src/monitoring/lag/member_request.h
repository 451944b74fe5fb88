// Requests a member's report through a broker that lists it. A proxy that holds the member's messages responds instead.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <memory>
#include <string>

#include "rocketmq/cluster.h"

namespace gantry::lag {

boost::asio::awaitable<Result<wire::Command>> request_member_report(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                    std::string address, std::string group,
                                                                    std::string member,
                                                                    std::chrono::milliseconds timeout);

}  // namespace gantry::lag
