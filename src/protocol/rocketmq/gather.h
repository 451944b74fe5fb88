// Runs coroutines at the same time on one io_context and waits for all of them; requests that they make of one broker
// are pipelined on its connection.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/this_coro.hpp>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "rocketmq/wakeup.h"

namespace gantry::rocketmq {

namespace detail {

// As in a net::Scope, a cancellation ends the operation in progress and throws nothing.
template <class T>
boost::asio::awaitable<T> without_throwing_if_cancelled(boost::asio::awaitable<T> coroutine) {
  co_await boost::asio::this_coro::throw_if_cancelled(false);
  co_return co_await std::move(coroutine);
}

}  // namespace detail

// Results in the order of the coroutines. T must not throw on moving. What a coroutine throws is thrown here, after all
// have ended. The cancellation of the caller's net::Scope reaches them all.
template <class T>
boost::asio::awaitable<std::vector<T>> gather(boost::asio::io_context& io, std::vector<boost::asio::awaitable<T>> all) {
  struct State {
    State(boost::asio::io_context& io, std::size_t count) : results(count), signals(count), left(count), done(io) {}
    std::vector<std::optional<T>> results;
    std::vector<boost::asio::cancellation_signal> signals;
    std::exception_ptr failed;
    std::size_t left;
    Wakeup done;
  };
  auto state = std::make_shared<State>(io, all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    auto ended = [state, i](std::exception_ptr error, T value) {
      if (error) {
        state->failed = error;
      } else {
        state->results[i].emplace(std::move(value));
      }
      if (--state->left == 0) state->done.notify();
    };
    boost::asio::co_spawn(io, detail::without_throwing_if_cancelled(std::move(all[i])),
                          boost::asio::bind_cancellation_slot(state->signals[i].slot(), std::move(ended)));
  }
  while (state->left > 0) {
    co_await state->done.wait(kUntilWoken);
    const auto caller = co_await boost::asio::this_coro::cancellation_state;
    if (caller.cancelled() == boost::asio::cancellation_type::none) continue;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (!state->results[i] && !state->failed) state->signals[i].emit(boost::asio::cancellation_type::terminal);
    }
  }
  if (state->failed) std::rethrow_exception(state->failed);
  std::vector<T> results;
  results.reserve(state->results.size());
  for (auto& result : state->results) results.push_back(std::move(*result));
  co_return results;
}

// The same for coroutines without a result.
boost::asio::awaitable<void> gather(boost::asio::io_context& io, std::vector<boost::asio::awaitable<void>> all);

}  // namespace gantry::rocketmq
