// Lets a client have one GET_CONSUMER_RUNNING_INFO request in flight at a time, whatever its groups are.
//
// The Java client can query an offset while it writes its report, on the threads that also receive the response. With
// two cores, two reports block both threads, and the client then closes its connection.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <string>

namespace gantry::rocketmq {

// Ends when its last copy is destroyed. All clusters of a thread share the turns.
using ReportTurn = std::shared_ptr<const std::string>;

// Null if `client_id` is still busy at `deadline`.
boost::asio::awaitable<ReportTurn> await_report_turn(boost::asio::io_context& io, std::string client_id,
                                                     std::chrono::steady_clock::time_point deadline);

}  // namespace gantry::rocketmq
