#include "lag/pop_activity.h"

#include <gtest/gtest.h>

namespace gantry::lag {
namespace {

using namespace std::chrono_literals;

TEST(OffsetMoves, AGroupIsBusyForAMinuteAfterItsFirstReadingAndAfterEachMove) {
  OffsetMoves moves;
  const auto is_busy = [&](std::chrono::seconds at, std::int64_t offset, const char* group = "billing") {
    LagQuery query;
    query.topic = "orders";
    query.group = group;
    LagReading reading;
    reading.queues.emplace_back().consumer_offset = offset;
    return moves.update(query, reading, OffsetMoves::TimePoint(at));
  };
  EXPECT_TRUE(is_busy(0s, 5));
  EXPECT_TRUE(is_busy(59s, 5));
  EXPECT_FALSE(is_busy(60s, 5));
  EXPECT_TRUE(is_busy(61s, 5, "audit"));
  EXPECT_FALSE(is_busy(62s, 5));
  EXPECT_TRUE(is_busy(100s, 6));
  EXPECT_TRUE(is_busy(159s, 6));
  EXPECT_FALSE(is_busy(160s, 6));
}

}  // namespace
}  // namespace gantry::lag
