// Requests a member's report through a broker that lists it. A proxy that holds the member's messages responds instead.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <memory>
#include <string>

#include "rocketmq/cluster.h"

namespace gantry::lag {

// A client gets one request at a time, whatever its groups are. The Java client can query an offset while it writes the
// report, on the threads that also receive the response. With two cores, two reports block both threads, and the client
// then closes its connection. The wait counts towards `timeout`.
boost::asio::awaitable<Result<wire::Command>> request_member_report(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                    std::string address, std::string group,
                                                                    std::string member,
                                                                    std::chrono::milliseconds timeout);

}  // namespace gantry::lag
