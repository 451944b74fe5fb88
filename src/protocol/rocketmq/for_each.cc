#include "rocketmq/for_each.h"

#include <algorithm>

namespace gantry::rocketmq {
namespace {

boost::asio::awaitable<void> work_until_done(const IndexedWork<void>& work, std::size_t count, std::size_t& next) {
  while (next < count) {
    const std::size_t index = next++;
    co_await work(index);
  }
}

}  // namespace

boost::asio::awaitable<void> for_each(boost::asio::io_context& io, std::size_t count, std::size_t in_flight_max,
                                      IndexedWork<void> work) {
  std::size_t next = 0;
  std::vector<boost::asio::awaitable<void>> workers;
  while (workers.size() < std::min(count, in_flight_max)) workers.push_back(work_until_done(work, count, next));
  co_await gather(io, std::move(workers));
}

}  // namespace gantry::rocketmq
