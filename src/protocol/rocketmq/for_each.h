// Runs many coroutines on one io_context, with a bound on those in flight.
#pragma once

#include <functional>

#include "rocketmq/gather.h"

namespace gantry::rocketmq {

// Starts the work for an index.
template <class T>
using IndexedWork = std::function<boost::asio::awaitable<T>(std::size_t)>;

// Calls `work` for each index below `count`, in that order. The next call starts as soon as one of the `in_flight_max`
// has ended, which must be at least 1. Exceptions and cancellation are as in gather().
boost::asio::awaitable<void> for_each(boost::asio::io_context& io, std::size_t count, std::size_t in_flight_max,
                                      IndexedWork<void> work);

// The same, with the results in the order of the indexes.
template <class T>
boost::asio::awaitable<std::vector<T>> for_each(boost::asio::io_context& io, std::size_t count,
                                                std::size_t in_flight_max, IndexedWork<T> work) {
  std::vector<std::optional<T>> slots(count);
  IndexedWork<void> fill_slot = [&](std::size_t index) -> boost::asio::awaitable<void> {
    T result = co_await work(index);
    slots[index].emplace(std::move(result));
  };
  co_await for_each(io, count, in_flight_max, std::move(fill_slot));
  std::vector<T> results;
  results.reserve(count);
  for (std::optional<T>& slot : slots) results.push_back(std::move(*slot));
  co_return results;
}

}  // namespace gantry::rocketmq
