// Runs many coroutines on one io_context, with a bound on those in flight.
#pragma once

#include <algorithm>
#include <functional>
#include <variant>

#include "rocketmq/gather.h"

namespace gantry::rocketmq {

// Starts the work for an index.
template <class T>
using IndexedWork = std::function<boost::asio::awaitable<T>(std::size_t)>;

namespace detail {

template <class T>
boost::asio::awaitable<std::monostate> work_until_done(const IndexedWork<T>& work, std::size_t& next,
                                                       std::vector<std::optional<T>>& results) {
  while (next < results.size()) {
    const std::size_t index = next++;
    T result = co_await work(index);
    results[index].emplace(std::move(result));
  }
  co_return std::monostate();
}

}  // namespace detail

// Calls `work` for each index below `count`, and returns the results in that order. The next call starts as soon as one
// of the `in_flight_max` has ended, which must be at least 1. Exceptions and cancellation are as in gather().
template <class T>
boost::asio::awaitable<std::vector<T>> for_each(boost::asio::io_context& io, std::size_t count,
                                                std::size_t in_flight_max, IndexedWork<T> work) {
  std::vector<std::optional<T>> slots(count);
  std::size_t next = 0;
  std::vector<boost::asio::awaitable<std::monostate>> workers;
  while (workers.size() < std::min(count, in_flight_max)) workers.push_back(detail::work_until_done(work, next, slots));
  co_await gather(io, std::move(workers));
  std::vector<T> results;
  results.reserve(count);
  for (std::optional<T>& slot : slots) results.push_back(std::move(*slot));
  co_return results;
}

}  // namespace gantry::rocketmq
