#include "rocketmq/gather.h"

#include <variant>

namespace gantry::rocketmq {
namespace {

boost::asio::awaitable<std::monostate> with_empty_result(boost::asio::awaitable<void> coroutine) {
  co_await std::move(coroutine);
  co_return std::monostate();
}

}  // namespace

boost::asio::awaitable<void> gather(boost::asio::io_context& io, std::vector<boost::asio::awaitable<void>> all) {
  std::vector<boost::asio::awaitable<std::monostate>> with_results;
  with_results.reserve(all.size());
  for (auto& coroutine : all) with_results.push_back(with_empty_result(std::move(coroutine)));
  co_await gather(io, std::move(with_results));
}

}  // namespace gantry::rocketmq
