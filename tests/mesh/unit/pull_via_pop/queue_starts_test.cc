#include "pull_via_pop/queue_starts.h"

#include <gtest/gtest.h>

namespace gantry::pull_via_pop {
namespace {

TEST(QueueStarts, AClientIsSettledOnceEveryQueueHasAnOffset) {
  QueueStarts starts;
  starts.on_query("new", 10);
  starts.on_query("old", 10);
  starts.on_offset_found("old", 20);
  starts.on_adopted("new");
  EXPECT_EQ(starts.settled_at_ms(), 10 + QueueStarts::kFirstPullMs);
  starts.on_virtual_pull("new");
  EXPECT_EQ(starts.settled_at_ms(), 20 + QueueStarts::kStoreMs);
  starts.on_virtual_pull("old");
  EXPECT_EQ(starts.settled_at_ms(), 0);
}

TEST(QueueStarts, OnlyAPullWithoutAStoredOffsetExtendsTheWait) {
  QueueStarts starts;
  starts.on_query("q", 0);
  starts.expect_real_offset("q");
  starts.on_query("q", 500);
  EXPECT_EQ(starts.settled_at_ms(), QueueStarts::kFirstPullMs);
  starts.on_real_pull("q", 0, 600);
  EXPECT_EQ(starts.settled_at_ms(), 600 + QueueStarts::kFirstPullMs);
  starts.on_offset_found("q", 700);
  starts.on_offset_found("q", 800);
  starts.on_real_pull("q", 0, 900);
  EXPECT_EQ(starts.settled_at_ms(), 700 + QueueStarts::kStoreMs);
}

TEST(QueueStarts, TheFirstExpectedRealOffsetIsTheStartUntilTheAdoption) {
  QueueStarts starts;
  starts.on_query("q", 0);
  EXPECT_EQ(starts.on_real_pull("q", 3, 0), std::nullopt);
  starts.expect_real_offset("q");
  EXPECT_EQ(starts.on_real_pull("q", 7, 0), 7);
  EXPECT_EQ(starts.on_real_pull("q", 9, 0), 7);
  starts.on_adopted("q");
  EXPECT_EQ(starts.on_real_pull("q", 9, 0), std::nullopt);
}

TEST(QueueStarts, AQueueWithoutAnOffsetIsQueriedAgainOnce) {
  QueueStarts starts;
  starts.on_query("new", 0);
  starts.on_query("old", 0);
  starts.on_offset_found("old", 0);
  EXPECT_TRUE(starts.take_second_query("new"));
  for (const char* queue : {"new", "old", "unknown"}) EXPECT_FALSE(starts.take_second_query(queue)) << queue;
}

TEST(QueueStarts, QueuesBeyondTheLimitAreNotFollowed) {
  QueueStarts starts;
  for (std::size_t queue = 0; queue < QueueStarts::kQueuesMax; ++queue) starts.on_query(std::to_string(queue), 0);
  for (const char* queue : {"0", "further"}) {
    starts.on_query(queue, 1);
    starts.expect_real_offset(queue);
  }
  EXPECT_EQ(starts.settled_at_ms(), QueueStarts::kFirstPullMs);
  EXPECT_EQ(starts.on_real_pull("0", 5, 1), 5);
  EXPECT_EQ(starts.on_real_pull("further", 5, 1), std::nullopt);
}

}  // namespace
}  // namespace gantry::pull_via_pop
