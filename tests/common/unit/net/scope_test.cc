#include "net/scope.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <random>
#include <stdexcept>
#include <vector>

#include "base/invariant.h"

namespace gantry::net {
namespace {

using namespace std::chrono_literals;
using boost::asio::awaitable;
using testing::ElementsAre;

struct ScopeTest : testing::Test {
  awaitable<void> sleep_and_note(Scope::Duration time) {
    const bool slept = co_await scope.sleep(time);
    events.emplace_back(slept ? "slept" : "interrupted");
  }
  // None of these waits knows the scope.
  awaitable<void> wait_for_timers_and_a_client() {
    constexpr auto kToken = boost::asio::as_tuple(boost::asio::use_awaitable);
    for (int i = 0; i < 3; ++i) {
      boost::asio::steady_timer timer(io, 1h);
      co_await timer.async_wait(kToken);
    }
    boost::asio::ip::tcp::acceptor acceptor(io, {boost::asio::ip::address_v4::loopback(), 0});
    co_await acceptor.async_accept(kToken);
    events.emplace_back("cleaned up");
  }
  awaitable<void> join_and_note() {
    co_await scope.join();
    events.emplace_back("joined");
  }
  static awaitable<void> throw_at_once() {
    throw std::runtime_error("on purpose");
    co_return;
  }

  boost::asio::io_context io;
  std::vector<std::string> events;
  Scope scope{io};
};

TEST_F(ScopeTest, JoinWaitsForEveryCoroutine) {
  Scope other(io);
  scope.spawn("first", sleep_and_note(1ms));
  scope.spawn("second", sleep_and_note(2ms));
  other.spawn("the joiner", join_and_note());
  io.run();
  EXPECT_THAT(events, ElementsAre("slept", "slept", "joined"));
}

TEST_F(ScopeTest, CancelEndsCurrentAndLaterWaitsWithoutThrowing) {
  scope.spawn("a sleeper", sleep_and_note(1h));
  scope.spawn("a waiter", wait_for_timers_and_a_client());
  io.poll();
  scope.cancel();
  EXPECT_THAT(events, ElementsAre());
  io.run();
  EXPECT_THAT(events, ElementsAre("interrupted", "cleaned up"));
}

TEST_F(ScopeTest, NothingStartsOnceItIsCancelled) {
  scope.spawn("not yet started", sleep_and_note(0s));
  scope.cancel();
  scope.spawn("too late", sleep_and_note(0s));
  scope.after(0s, [this] { events.emplace_back("timer"); });
  io.run();
  EXPECT_THAT(events, ElementsAre());
}

TEST_F(ScopeTest, CancelDestroysWhatATimerHoldsEvenIfItIsDue) {
  const auto held = std::make_shared<int>();
  scope.after(0s, [&] {
    scope.cancel();
    EXPECT_EQ(held.use_count(), 1);
    events.emplace_back("first");
  });
  scope.after(1ns, [this, held] { events.emplace_back("due"); });
  scope.after(1h, [this, held] { events.emplace_back("later"); });
  io.run();
  EXPECT_THAT(events, ElementsAre("first"));
}

TEST_F(ScopeTest, AGuardedCallbackDoesNothingAfterItsScope) {
  auto brief = std::make_unique<Scope>(io);
  auto callback = brief->guard([this](const char* event) { events.emplace_back(event); });
  callback("before");
  brief.reset();
  callback("after");
  EXPECT_THAT(events, ElementsAre("before"));
}

TEST_F(ScopeTest, CancelledScopesAreJoinedAfterAForcedStop) {
  Scope running(io);
  running.after(1h, [] {});
  scope.spawn("a waiter", wait_for_timers_and_a_client());
  boost::asio::post(io, [this] { io.stop(); });
  io.run();
  scope.cancel();
  boost::asio::post(io, [this] { io.stop(); });
  join_cancelled_scopes(io);
  EXPECT_THAT(events, ElementsAre("cleaned up"));
}

TEST_F(ScopeTest, HeldWorkIsJoinedToo) {
  boost::asio::steady_timer timer(io, 5ms);
  timer.async_wait([this, held = scope.hold("a callback")](auto) { events.emplace_back("called"); });
  scope.cancel();
  join_cancelled_scopes(io);
  EXPECT_THAT(events, ElementsAre("called"));
}

TEST_F(ScopeTest, AnEscapedExceptionIsAnInternalError) {
  const ExpectedInternalErrors errors;
  scope.spawn("a thrower", throw_at_once());
  io.run();
  EXPECT_EQ(errors.count(), 1U);
}

TEST_F(ScopeTest, DestructionBeforeTheJoinIsAnInternalError) {
  const ExpectedInternalErrors errors;
  std::make_unique<Scope>(io)->spawn("an orphan", sleep_and_note(1h));
  EXPECT_EQ(errors.count(), 1U);
  io.run();
}

struct SharedTicker : std::enable_shared_from_this<SharedTicker> {
  explicit SharedTicker(boost::asio::io_context& io) : scope(io) {}
  void start() {
    scope.spawn("a ticker", [self = shared_from_this()] { return self->run(); });
    scope.after(10us, [self = shared_from_this()] {});
  }
  awaitable<void> run() const {
    while (!scope.is_cancelled()) co_await scope.sleep(1us);
  }
  Scope scope;
};

TEST(SharedScopeOwner, IsReleasedWheneverItIsCancelledOrItsLoopIsDestroyed) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    std::weak_ptr<SharedTicker> weak;
    {
      boost::asio::io_context io;
      auto ticker = std::make_shared<SharedTicker>(io);
      weak = ticker;
      for (auto steps = random() % 20; steps > 0; --steps) {
        if (random() % 3 == 0) ticker->start();
        if (random() % 15 == 0) ticker->scope.cancel();
        io.restart();
        io.poll_one();
      }
      if (random() % 2 == 0) {
        std::exchange(ticker, nullptr)->scope.cancel();
        join_cancelled_scopes(io);
        EXPECT_TRUE(weak.expired()) << "seed " << seed;
      }
    }
    EXPECT_TRUE(weak.expired()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace gantry::net
