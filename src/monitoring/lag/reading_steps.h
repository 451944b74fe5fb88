// The steps with requests that RocketmqLag and the exporter's bulk reader have in common.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "backlog/broker_facts.h"
#include "rocketmq/admin.h"

namespace gantry::lag {

// Offsets and ages come from two requests, and contradict each other if the group consumes in between. Then both are
// read again. What still contradicts itself after this many attempts is clamped by the arithmetic.
inline constexpr int kReadingAttempts = 3;

// Adds the minimum offsets that topic stats omit to `facts`, and returns them by queue ID.
boost::asio::awaitable<std::map<std::int32_t, std::int64_t>> read_min_offsets(rocketmq::AdminQueries admin,
                                                                              std::string address, std::string topic,
                                                                              FactsByQueue& facts);

// Runs `read`, and once more if this process has stalled meanwhile. Returns false if it has stalled both times.
boost::asio::awaitable<bool> read_past_stall(boost::asio::io_context& io, std::chrono::milliseconds request_timeout,
                                             std::function<boost::asio::awaitable<void>()> read);

}  // namespace gantry::lag
