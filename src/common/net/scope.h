// Owns a component's background work: its coroutines, timers and pending callbacks. The component cancels the scope
// when it stops, and the scope is joined before the component is destroyed. Use it only on its io_context's thread.
//
//   void start() { scope_.spawn("the poller", run()); }
//   void stop() { scope_.cancel(); }
//   awaitable<void> run() {
//     while (!scope_.is_cancelled()) { co_await poll(); co_await scope_.sleep(interval_); }
//   }
//   net::Scope scope_{io_};  // The last member.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace gantry::net {

class Scope {
 public:
  using Duration = std::chrono::steady_clock::duration;
  using MakeCoroutine = std::move_only_function<boost::asio::awaitable<void>()>;

  explicit Scope(boost::asio::io_context& io);
  // Cancels the scope. A coroutine that is still running would outlive its owner, which is an internal error.
  ~Scope();
  Scope(const Scope&) = delete;
  Scope& operator=(const Scope&) = delete;

  // Starts a coroutine, unless the scope is cancelled. An exception that escapes is an internal error that names `what`.
  void spawn(std::string what, boost::asio::awaitable<void> coroutine);
  // The same, but `make` is kept until the coroutine has left the scope. A component that is dropped while its loop
  // runs, and so cannot be joined, keeps itself alive with it: [self = shared_from_this()] { return self->run(); }
  void spawn(std::string what, MakeCoroutine make);

  // Makes other work count as a coroutine until the result is released, but does not cancel it. `owner` is kept as long.
  [[nodiscard]] std::shared_ptr<void> hold(std::string what, std::shared_ptr<void> owner = nullptr);

  // Calls `function` once after `delay`. cancel() destroys it at once instead.
  void after(Duration delay, std::move_only_function<void()> function);

  // Wraps a callback so that it does nothing once the scope is cancelled or destroyed.
  template <class Function>
  auto guard(Function function) const {
    return [is_cancelled = cancelled_flag(), function = std::move(function)](auto&&... arguments) mutable {
      if (!*is_cancelled) function(std::forward<decltype(arguments)>(arguments)...);
    };
  }

  // For the scope's coroutines. Returns false, without waiting for the rest of `time`, if the scope is cancelled.
  boost::asio::awaitable<bool> sleep(Duration time) const;

  // From now on, every timer wait, socket operation and remoting call of the scope's coroutines ends early, as if it
  // had been cancelled itself. Nothing is thrown, so a loop must check sleep() or is_cancelled(). Do cleanup that needs
  // the network before this call. No coroutine resumes from within it, and calling it again does nothing.
  void cancel();
  bool is_cancelled() const;

  // Completes when no coroutine is running. It does not cancel them, and none of them may await it.
  boost::asio::awaitable<void> join() const;

 private:
  class State;
  std::shared_ptr<const bool> cancelled_flag() const;

  std::shared_ptr<State> state_;
};

// Runs `io` on this thread until the coroutines of all its cancelled scopes have ended and no handler is ready. Call it
// between stopping components and destroying them, when no thread runs `io`: also after a forced stop.
void join_cancelled_scopes(boost::asio::io_context& io);

}  // namespace gantry::net
