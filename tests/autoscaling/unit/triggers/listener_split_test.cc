#include "triggers/listener_split.h"

#include <gmock/gmock.h>

namespace gantry::triggers {
namespace {

using Listener = lag::LagReading::Listener;

lag::LagReading read_by(std::string topic, std::optional<Listener> listener, std::int64_t members) {
  return {.topic = std::move(topic), .consumers = members, .listener = listener};
}

TEST(ListenerSplit, LeavesOneSubscriptionWhole) {
  EXPECT_THAT(ListenerSplit().split({read_by("a", {{0, 3}}, 3), read_by("b", {{0, 3}}, 3)}, 1, 3), testing::IsEmpty());
  EXPECT_THAT(ListenerSplit().split({read_by("a", {}, 3), read_by("b", {}, 3)}, 1, 3), testing::IsEmpty());
}

TEST(ListenerSplit, CountsEachListenersOwnMembers) {
  // Four pods with three consumers of "slow" and one of "cheap", which has only three partitions.
  const auto parts = ListenerSplit().split({read_by("cheap", {{0, 3}}, 16), read_by("slow", {{1, 12}}, 16)}, 4, {});
  ASSERT_EQ(parts.size(), 2);
  EXPECT_EQ(parts[0].consumers_per_replica, 1);
  EXPECT_EQ(parts[0].readings.at(0)->consumers, 4);
  EXPECT_EQ(parts[0].readings.at(0)->idle_consumers, 1);
  EXPECT_EQ(parts[1].name, "slow");
  EXPECT_EQ(parts[1].consumers_per_replica, 3);
  EXPECT_EQ(parts[1].readings.at(0)->consumers, 12);
}

TEST(ListenerSplit, KeepsTheListenersThroughARebalanceButNotForANewTopic) {
  ListenerSplit split;
  ASSERT_EQ(split.split({read_by("a", {{0, 2}}, 4), read_by("b", {{1, 2}}, 4)}, 2, 2).size(), 2);
  const auto parts = split.split({read_by("a", {}, 6), read_by("b", {}, 6)}, 2, 3);
  ASSERT_EQ(parts.size(), 2);
  EXPECT_EQ(parts[0].readings.at(0)->consumers, 3);
  EXPECT_THAT(split.split({read_by("a", {}, 6), read_by("b", {}, 6), read_by("c", {}, 6)}, 2, 3), testing::IsEmpty());
}

TEST(ListenerSplit, FollowsAReleaseThatGivesAListenerFewerMembers) {
  ListenerSplit split;
  EXPECT_EQ(split.split({read_by("a", {{0, 6}}, 8), read_by("b", {{1, 2}}, 8)}, 4, 2).at(0).consumers_per_replica, 3);
  EXPECT_EQ(split.split({read_by("a", {{0, 6}}, 8), read_by("b", {{1, 2}}, 8)}, 4, 6).at(0).consumers_per_replica, 3);
  EXPECT_EQ(split.split({read_by("a", {{0, 2}}, 8), read_by("b", {{1, 6}}, 8)}, 4, 2).at(0).consumers_per_replica, 1);
}

}  // namespace
}  // namespace gantry::triggers
