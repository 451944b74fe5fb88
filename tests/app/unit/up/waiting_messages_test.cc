#include "up/waiting_messages.h"

#include <gtest/gtest.h>

namespace gantry::up {
namespace {

lag::LagReading topic_with_lag(std::string topic, std::int64_t lag) {
  lag::LagReading reading;
  reading.topic = std::move(topic);
  reading.lag = lag;
  lag::QueueReading& queue = reading.queues.emplace_back();
  queue.broker_offset = 100;
  queue.lag = lag;
  return reading;
}

TEST(WaitingMessages, LeaveOutRecordsThatWaitOnPurpose) {
  WaitingMessages::Readings readings{topic_with_lag("orders", 3), topic_with_lag("orders-retry-300000-0", 40)};
  readings.back()->background = true;

  const auto queues = WaitingMessages({.target_s = 60}, false).read(readings, 0).value();

  ASSERT_EQ(queues.size(), 1);
  EXPECT_EQ(queues.front().consumed, 97);
}

}  // namespace
}  // namespace gantry::up
