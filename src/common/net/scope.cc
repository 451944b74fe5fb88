#include "net/scope.h"

#include <spdlog/spdlog.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <list>

#include "base/invariant.h"
#include "net/spawn.h"

namespace gantry::net {

namespace asio = boost::asio;

namespace {

// Counts the scopes of an io_context that are cancelled and still have coroutines.
class EndingScopes : public asio::execution_context::service {
 public:
  static inline asio::execution_context::id id;
  explicit EndingScopes(asio::execution_context& context) : service(context) {}
  std::size_t count = 0;

 private:
  void shutdown() override {}
};

}  // namespace

// Each coroutine shares the state, because it may hold the last reference to the scope's owner.
class Scope::State : public std::enable_shared_from_this<State> {
 public:
  explicit State(asio::io_context& io) : io_(io), interrupts_(io), joined_(io, asio::steady_timer::time_point::max()) {}

  const bool& is_cancelled() const { return is_cancelled_; }
  asio::io_context& io() { return io_; }
  const std::string* oldest_task() const { return tasks_.empty() ? nullptr : &tasks_.front()->what; }

  void spawn(std::string what, MakeCoroutine make) {
    if (is_cancelled_) return;
    auto task = std::make_unique<Task>(shared_from_this(), std::move(what), std::move(make));
    auto coroutine = run(*task);
    const auto slot = task->signal.slot();
    auto ended = [task = std::move(task)](const std::exception_ptr& escaped) { log_escaped(task->what, escaped); };
    asio::co_spawn(io_, std::move(coroutine), asio::bind_cancellation_slot(slot, std::move(ended)));
  }

  std::shared_ptr<void> hold(std::string what, std::shared_ptr<void> owner) {
    if (is_cancelled_) return owner;
    const auto task = std::make_shared<Task>(shared_from_this(), std::move(what), nullptr);
    task->owner = std::move(owner);
    return task;
  }

  void after(Duration delay, std::move_only_function<void()> function) {
    if (is_cancelled_) return;
    // The handler owns the function, which may own the scope, so that destroying the io_context releases both.
    const auto due = std::make_shared<std::move_only_function<void()>>(std::move(function));
    const auto timer = timers_.emplace(timers_.end(), asio::steady_timer(io_, delay), due);
    timer->first.async_wait([self = shared_from_this(), timer, due](const boost::system::error_code&) {
      if (self->is_cancelled_) return;
      self->timers_.erase(timer);
      (*due)();
    });
  }

  void cancel() {
    if (std::exchange(is_cancelled_, true)) return;
    if (!tasks_.empty()) {
      ending_ = &asio::use_service<EndingScopes>(static_cast<asio::execution_context&>(io_));
      ++ending_->count;
      interrupt_after({}, 0);
    }
    const auto timers = std::exchange(timers_, {});
    for (const auto& [timer, function] : timers) {
      if (const auto pending = function.lock()) *pending = nullptr;
    }
  }

  static asio::awaitable<void> join(std::shared_ptr<State> self) {
    while (!self->tasks_.empty()) co_await self->joined_.async_wait(asio::as_tuple(asio::use_awaitable));
  }

 private:
  struct Task {
    Task(std::shared_ptr<State> scope, std::string name, MakeCoroutine function)
        : state(std::move(scope)),
          what(std::move(name)),
          make(std::move(function)),
          position(state->tasks_.insert(state->tasks_.end(), this)) {}
    ~Task() { state->remove(position); }  // Before the members release the owner.
    Task(const Task&) = delete;
    Task& operator=(const Task&) = delete;

    std::shared_ptr<State> state;
    std::string what;
    MakeCoroutine make;
    std::shared_ptr<void> owner;
    asio::cancellation_signal signal;
    std::list<Task*>::iterator position;
  };

  static asio::awaitable<void> run(Task& task) {
    // An exception at any co_await would skip the code that resets state which other coroutines share.
    co_await asio::this_coro::throw_if_cancelled(false);
    if (!task.state->is_cancelled_) co_await task.make();
  }

  void remove(std::list<Task*>::iterator task) {
    tasks_.erase(task);
    if (!tasks_.empty()) return;
    joined_.cancel();
    if (ending_ == nullptr) return;
    --ending_->count;
    interrupts_.cancel();
  }

  // A cancellation signal ends only the operation in progress, so it is repeated for those that start later.
  void interrupt_after(Duration delay, int round) {
    static constexpr std::chrono::milliseconds kInterval{2};
    static constexpr int kRoundsBeforeWarning = 500;
    interrupts_.expires_after(delay);
    interrupts_.async_wait([self = shared_from_this(), round](const boost::system::error_code&) {
      if (self->tasks_.empty()) return;
      if (round == kRoundsBeforeWarning) spdlog::warn("still waiting for {} to stop", *self->oldest_task());
      for (Task* task : self->tasks_) task->signal.emit(asio::cancellation_type::terminal);
      self->interrupt_after(kInterval, round + 1);
    });
  }

  asio::io_context& io_;
  bool is_cancelled_ = false;
  std::list<Task*> tasks_;
  std::list<std::pair<asio::steady_timer, std::weak_ptr<std::move_only_function<void()>>>> timers_;
  asio::steady_timer interrupts_;
  asio::steady_timer joined_;       // Cancelled to wake those who join.
  EndingScopes* ending_ = nullptr;  // Set if the scope had coroutines when it was cancelled.
};

Scope::Scope(asio::io_context& io) : state_(std::make_shared<State>(io)) {}

Scope::~Scope() {
  if (const std::string* task = state_->oldest_task()) report_internal_error(*task + " outlived its owner");
  cancel();
}

void Scope::spawn(std::string what, asio::awaitable<void> coroutine) {
  state_->spawn(std::move(what), [coroutine = std::move(coroutine)]() mutable { return std::move(coroutine); });
}

void Scope::spawn(std::string what, MakeCoroutine make) { state_->spawn(std::move(what), std::move(make)); }

std::shared_ptr<void> Scope::hold(std::string what, std::shared_ptr<void> owner) {
  return state_->hold(std::move(what), std::move(owner));
}

void Scope::after(Duration delay, std::move_only_function<void()> function) {
  state_->after(delay, std::move(function));
}

asio::awaitable<bool> Scope::sleep(Duration time) const {
  if (is_cancelled()) co_return false;
  asio::steady_timer timer(state_->io(), time);
  co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
  co_return !is_cancelled();
}

// A timer's function may hold the last reference to this scope's owner.
void Scope::cancel() { std::shared_ptr(state_)->cancel(); }

bool Scope::is_cancelled() const { return state_->is_cancelled(); }

asio::awaitable<void> Scope::join() const { return State::join(state_); }

std::shared_ptr<const bool> Scope::cancelled_flag() const { return {state_, &state_->is_cancelled()}; }

void join_cancelled_scopes(asio::io_context& io) {
  const auto& ending = asio::use_service<EndingScopes>(static_cast<asio::execution_context&>(io));
  for (bool has_run = true; has_run;) {
    io.restart();
    try {
      has_run = (ending.count > 0 ? io.run_one() : io.poll_one()) > 0 || ending.count > 0;
    } catch (const std::exception& error) {
      report_internal_error(fmt::format("a handler threw during shutdown: {}", error.what()));
    }
  }
  io.restart();
}

}  // namespace gantry::net
