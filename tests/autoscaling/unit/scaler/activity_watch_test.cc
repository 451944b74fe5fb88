#include "scaler/activity_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/scope.h"
#include "source_rocketmq/source.h"
#include "unit/drive.h"

namespace gantry::scaler {
namespace {

// Its server never announces a message, so the wait ends only when it is cancelled.
class QuietTrigger : public triggers::Trigger {
 public:
  QuietTrigger(boost::asio::io_context& io, triggers::TriggerInfo info) : Trigger(std::move(info)), io_(io) {}

  boost::asio::awaitable<Result<triggers::TriggerRead>> read(std::chrono::milliseconds) override {
    ++reads;
    triggers::TriggerRead result;
    result.value.active = is_active;
    co_return result;
  }

  boost::asio::awaitable<triggers::Arrival> wait_for_arrival(std::chrono::milliseconds) override {
    is_waiting = true;
    boost::asio::steady_timer forever(io_, std::chrono::steady_clock::time_point::max());
    co_await forever.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    is_waiting = false;
    co_return triggers::Arrival::nothing;
  }

  bool is_active = false;
  bool is_waiting = false;
  int reads = 0;

 private:
  boost::asio::io_context& io_;
};

class ActivityWatchTest : public testing::Test {
 protected:
  void subscribe(bool is_active) {
    triggers::TriggerInfo info;
    info.source = "rocketmq";
    trigger = std::make_shared<QuietTrigger>(io, std::move(info));
    trigger->is_active = is_active;
    ASSERT_TRUE(watch.subscribe("key", trigger, [this](bool active) { pushed.push_back(active); }));
    ASSERT_TRUE(test::run_until(io, [this] { return !pushed.empty(); }));
  }

  boost::asio::io_context io{1};
  ActivityWatch watch{io,
                      std::make_shared<triggers::TriggerReader>(
                          io, triggers::SourceTable(std::vector{source_rocketmq::source_type({})})),
                      {.active_interval = std::chrono::hours(1)}};
  std::shared_ptr<QuietTrigger> trigger;
  std::vector<bool> pushed;
};

TEST_F(ActivityWatchTest, APollThatSaidInactiveEndsThePauseOfAnActiveTrigger) {
  subscribe(true);
  watch.told_inactive("key");
  EXPECT_TRUE(test::run_until(io, [this] { return pushed.size() == 3; }));
  EXPECT_THAT(pushed, testing::ElementsAre(true, false, true));
}

TEST_F(ActivityWatchTest, StopEndsALongPollAndNothingIsReadAfterIt) {
  subscribe(false);
  ASSERT_TRUE(test::run_until(io, [this] { return trigger->is_waiting; }));
  watch.stop();
  net::join_cancelled_scopes(io);
  EXPECT_FALSE(trigger->is_waiting);
  EXPECT_EQ(trigger->reads, 1);
  EXPECT_EQ(trigger.use_count(), 1);
  EXPECT_EQ(watch.subscribe("key", trigger, [](bool) {}).error().code, Errc::cancelled);
}

}  // namespace
}  // namespace gantry::scaler
