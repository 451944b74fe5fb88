#include "triggers/lost_parts.h"

#include <gtest/gtest.h>

#include "backlog/arithmetic.h"
#include "triggers/known_parts.h"

namespace gantry::triggers {
namespace {

using namespace std::chrono_literals;

lag::LagReading topic_with_queues(int queues, std::int64_t each_lag = 5) {
  lag::LagReading reading;
  for (int id = 0; id < queues; ++id)
    reading.queues.push_back({.broker = "a", .queue_id = id, .broker_offset = 9, .lag = each_lag});
  lag::sum_up(reading, true);
  return reading;
}

lag::LagReading without_a_broker(int queues_left, bool is_denied = false) {
  lag::LagReading reading = topic_with_queues(queues_left);
  reading.known_part = std::make_shared<lag::LagReading>(reading);
  lag::sum_up(reading, false);
  reading.gaps.push_back({lag::Gap::Kind::broker, "b is down", std::nullopt, is_denied});
  return reading;
}

const Result<lag::LagReading> kMissingTopic = fail(Errc::not_found, "no such topic");

class LostPartsTest : public testing::Test {
 protected:
  bool expires(std::chrono::minutes at, std::vector<Result<lag::LagReading>> readings) {
    read = {.readings = std::move(readings)};
    read.gap = gap_in(read.readings);
    read.value.metrics.push_back({"lag", 0.0});
    if (!read.gap && !read.readings.front()) read.value.metrics.front().value = std::unexpected("unknown");
    return parts.expire(1, read, LostParts::TimePoint(at));
  }

  LostParts parts;
  TriggerRead read;
};

TEST_F(LostPartsTest, ABrokerAndATopicCountAsEmptyAfterAnHour) {
  EXPECT_FALSE(expires(0min, {without_a_broker(4), kMissingTopic}));
  EXPECT_FALSE(expires(59min, {without_a_broker(4), kMissingTopic}));
  EXPECT_TRUE(read.gap);
  ASSERT_TRUE(expires(60min, {without_a_broker(4), kMissingTopic}));
  EXPECT_FALSE(read.gap);
  EXPECT_TRUE(read.lacks_part);
  EXPECT_TRUE(read.notice.ends_with("b is down"));
  ASSERT_EQ(read.readings.size(), 1U);
  EXPECT_EQ(read.readings.front()->lag, 20);
  EXPECT_EQ(read.readings.front()->certainty(), lag::Certainty::complete);
}

TEST_F(LostPartsTest, AFurtherLossOrAReturnStartsTheHourAgain) {
  expires(0min, {without_a_broker(8)});
  EXPECT_TRUE(expires(60min, {without_a_broker(8)}));
  EXPECT_FALSE(expires(61min, {without_a_broker(4)}));
  EXPECT_TRUE(expires(121min, {without_a_broker(4)}));
  expires(122min, {topic_with_queues(12)});
  EXPECT_FALSE(expires(123min, {without_a_broker(4)}));
}

TEST_F(LostPartsTest, AFailedReadingNeitherEndsNorRestartsTheHour) {
  expires(0min, {without_a_broker(4)});
  EXPECT_FALSE(expires(70min, {fail(Errc::timeout, "no response")}));
  EXPECT_TRUE(expires(71min, {without_a_broker(4)}));
}

TEST_F(LostPartsTest, AMissingPermissionAndATriggerWithoutAnyQueueStayAsTheyAre) {
  for (const auto& reading : {Result<lag::LagReading>(without_a_broker(4, /*is_denied=*/true)), kMissingTopic}) {
    expires(0min, {reading});
    EXPECT_FALSE(expires(600min, {reading}));
  }
}

TEST_F(LostPartsTest, ASlaveWithoutAMasterIsBelievedAfterAnHour) {
  lag::LagReading reading = topic_with_queues(4, 0);
  lag::mark_read_from_slave(reading, "a");
  EXPECT_FALSE(expires(0min, {reading}));
  ASSERT_TRUE(expires(60min, {reading}));
  EXPECT_EQ(read.readings.front()->lag, 0);
}

}  // namespace
}  // namespace gantry::triggers
