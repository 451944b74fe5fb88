// Keeps a POP's response within what its sender can read. Apache's broker limits the bytes that it takes from each queue,
// but always takes one message, and has no limit for the whole response.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace gantry::queueing {

// How many of `wanted` messages a POP for so many queues may request. The broker reads the retry queue as well.
constexpr std::int64_t pop_count_within(std::size_t response_bytes_max, std::int64_t queues, std::int64_t wanted) {
  constexpr std::size_t kRecordBytesMax = (4 * 1024 + 64) * std::size_t{1024};  // At the default maxMessageSize.
  const auto fitting = std::max<std::int64_t>(static_cast<std::int64_t>(response_bytes_max / kRecordBytesMax), 2);
  return queues < fitting ? wanted : std::min(wanted, fitting);
}

}  // namespace gantry::queueing
