#include "rpc/large_messages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace gantry::rpc {
namespace {

using testing::ElementsAre;

class LargeMessagesTest : public testing::Test {
 protected:
  auto claim(int connection, std::size_t bytes) {
    return room.claim(&connections.at(connection), bytes, [this, bytes] { granted.push_back(bytes); });
  }

  std::array<char, 4> connections{};
  std::vector<std::size_t> granted;
  LargeMessages room{100};
};

TEST_F(LargeMessagesTest, ASmallMessageDoesNotPassALargerOneThatWaits) {
  auto first = claim(0, 50), second = claim(1, 40), large = claim(2, 45), small = claim(3, 5);
  EXPECT_THAT(granted, ElementsAre(50, 40));
  second.reset();
  EXPECT_THAT(granted, ElementsAre(50, 40, 45, 5));
  EXPECT_EQ(room.used(), 100U);
}

TEST_F(LargeMessagesTest, OneConnectionLeavesHalfToTheOthers) {
  auto first = claim(0, 30), second = claim(0, 31), other = claim(1, 32);
  EXPECT_THAT(granted, ElementsAre(30, 32));
  first.reset();
  EXPECT_TRUE(second->is_granted());
}

TEST_F(LargeMessagesTest, AMessageBeyondTheLimitGetsRoomOnceItIsAlone) {
  auto small = claim(0, 1), huge = claim(1, 500);
  EXPECT_FALSE(huge->is_granted());
  small.reset();
  EXPECT_TRUE(huge->is_granted());
}

TEST_F(LargeMessagesTest, ACancelledMessageStopsHoldingUpTheNext) {
  auto first = claim(0, 50), cancelled = claim(1, 60), next = claim(2, 10);
  cancelled.reset();
  EXPECT_THAT(granted, ElementsAre(50, 10));
  first.reset();
  next.reset();
  EXPECT_EQ(room.used(), 0U);
}

}  // namespace
}  // namespace gantry::rpc
