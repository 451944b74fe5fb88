#include "pull_via_pop/mode_follower.h"

#include <gtest/gtest.h>

namespace gantry::pull_via_pop {
namespace {

using queueing::GroupMode;
using queueing::ModeRecord;
using queueing::SwitchPhase;

TEST(ModeRecordTest, EncodesSoThatTheLaterRecordIsHigher) {
  for (const GroupMode mode : {GroupMode::unset, GroupMode::pull, GroupMode::pop}) {
    for (const SwitchPhase phase : {SwitchPhase::serving, SwitchPhase::draining, SwitchPhase::releasing}) {
      const ModeRecord record{1'800'000'000'000, mode, phase};
      EXPECT_EQ(ModeRecord::decode(record.encode()), record);
      EXPECT_LT(record.encode(), ModeRecord{record.written_ms + 1}.encode());
    }
  }
  for (const std::int64_t invalid : {-1, 16 + 3, 16 + 12}) EXPECT_EQ(ModeRecord::decode(invalid), ModeRecord{});
}

TEST(ModeFollowerTest, FollowsASwitchWithoutAnEviction) {
  ModeFollower follower(false);
  follower.on_pull(0);
  follower.on_record({1, GroupMode::unset, SwitchPhase::draining}, 1'000, 1);
  EXPECT_EQ(follower.phase(), SwitchPhase::draining);
  EXPECT_FALSE(follower.has_released(5'000));
  follower.on_record({2, GroupMode::unset, SwitchPhase::releasing}, 5'000, 2);
  EXPECT_FALSE(follower.has_released(5'000)) << "the quiet time starts with the phase";
  follower.on_pull(5'100);
  follower.on_record({3, GroupMode::unset, SwitchPhase::releasing}, 5'700, 3);
  EXPECT_FALSE(follower.has_released(5'799));
  EXPECT_TRUE(follower.has_released(5'800));
  EXPECT_FALSE(follower.is_pop());
  follower.on_record({4, GroupMode::pop}, 5'800, 4);
  EXPECT_TRUE(follower.is_pop() && follower.follows_record());
  EXPECT_EQ(follower.phase(), SwitchPhase::serving);
  follower.on_record({3, GroupMode::pull, SwitchPhase::releasing}, 5'900, 4);
  EXPECT_TRUE(follower.is_pop()) << "a broker with an older record";
}

TEST(ModeFollowerTest, UndoesASwitchThatIsNotRenewedOnlyWhenItReadsSo) {
  ModeFollower follower(true);
  follower.on_pull(0);
  follower.on_record({1, GroupMode::unset, SwitchPhase::draining}, 0, 1);
  follower.on_record({2, GroupMode::unset, SwitchPhase::draining}, 9'000, 2);
  follower.on_record({2, GroupMode::unset, SwitchPhase::draining}, 18'999, 1'000'000);
  EXPECT_TRUE(follower.advance(60'000));
  EXPECT_EQ(follower.phase(), SwitchPhase::draining);
  follower.on_record({2, GroupMode::unset, SwitchPhase::draining}, 60'000, 2);
  EXPECT_EQ(follower.phase(), SwitchPhase::serving);
  EXPECT_TRUE(follower.is_pop());
  EXPECT_FALSE(follower.follows_record());
  follower.on_record({3, GroupMode::unset, SwitchPhase::draining}, 61'000, 3);
  EXPECT_EQ(follower.phase(), SwitchPhase::draining);
}

TEST(ModeFollowerTest, ANewConsumerDoesNotWaitForAnAbandonedSwitch) {
  ModeFollower follower(false);
  follower.on_record({1, GroupMode::pop, SwitchPhase::releasing}, 0, 1 + ModeFollower::kAbandonedMs);
  EXPECT_TRUE(follower.is_pop());
  EXPECT_EQ(follower.phase(), SwitchPhase::serving);
}

TEST(ModeFollowerTest, EvictsAConsumerThatMissedTheSwitchForALimitedTime) {
  for (const bool drops_queues : {true, false}) {
    ModeFollower follower(true);
    follower.on_pull(0);
    follower.on_record({1, GroupMode::pull}, 20'000, 1);
    EXPECT_FALSE(follower.follows_record());
    EXPECT_TRUE(follower.advance(20'699));
    EXPECT_EQ(follower.phase(), SwitchPhase::releasing);
    follower.evict(25'000);
    if (!drops_queues) follower.on_pull(29'900);
    EXPECT_EQ(follower.advance(30'000), drops_queues);
    EXPECT_EQ(follower.phase(), SwitchPhase::serving);
  }
}

TEST(ModeFollowerTest, PullsOfQueuesThatWereTakenAgainDoNotProlongAnEviction) {
  ModeFollower follower(true);
  follower.evict(0);
  follower.on_current_pull(600);
  EXPECT_TRUE(follower.advance(ModeFollower::kQuietMs));
  EXPECT_FALSE(follower.is_evicted());

  follower.on_record({1, GroupMode::unset, SwitchPhase::releasing}, 1'000, 1);
  follower.on_current_pull(1'600);
  EXPECT_FALSE(follower.has_released(1'000 + ModeFollower::kQuietMs)) << "a switch waits for every pull";
}

TEST(KeptQueuesTest, EndsWithAQueryOrAfterAFewEvictions) {
  KeptQueues kept;
  kept.on_real_offset("a");
  kept.on_real_offset("b");
  kept.on_taken_again("a");
  EXPECT_FALSE(kept.contains("a"));
  for (int i = 0; i < KeptQueues::kEvictionsMax; ++i) EXPECT_TRUE(kept.take_eviction());
  EXPECT_TRUE(kept.contains("b"));
  EXPECT_FALSE(kept.take_eviction());
  EXPECT_FALSE(kept.contains("b"));
  kept.on_real_offset("b");
  EXPECT_TRUE(kept.take_eviction()) << "the next switch starts a new count";
}

TEST(DeliveriesTest, IsDrainedWhenEveryAssignedQueueHasCommittedItsLastDelivery) {
  Deliveries deliveries;
  deliveries.on_pull("lite", 50, std::nullopt, 0);
  EXPECT_TRUE(deliveries.is_drained(0));
  deliveries.on_pull("push", 50, 40, 0);
  EXPECT_FALSE(deliveries.is_drained(0)) << "it holds messages of an earlier connection";
  EXPECT_TRUE(deliveries.on_commit("push", 50, 0));
  EXPECT_FALSE(deliveries.on_commit("push", 50, 0));
  deliveries.on_pull("push", 90, 50, 0);
  EXPECT_TRUE(deliveries.is_drained(0)) << "a filter skipped those messages";
  deliveries.on_commit_failed("push");
  EXPECT_FALSE(deliveries.is_drained(0));
  deliveries.on_commit("push", 50, 0);

  deliveries.on_delivery("lite", 60);
  deliveries.on_commit("lite", 59, 5'000);
  EXPECT_FALSE(deliveries.is_drained(5'000 + Deliveries::kAssignedMs - 1));
  EXPECT_TRUE(deliveries.is_drained(5'000 + Deliveries::kAssignedMs));
  deliveries.on_pull("lite", 59, std::nullopt, 5'000);
  EXPECT_TRUE(deliveries.is_drained(5'000)) << "it never received the last message";
  EXPECT_FALSE(deliveries.on_commit("unknown", 1, 0));
}

TEST(DeliveriesTest, TracksALimitedNumberOfQueues) {
  Deliveries deliveries;
  for (std::size_t i = 0; i <= Deliveries::kQueuesMax; ++i) deliveries.on_pull(std::to_string(i), 0, std::nullopt, 0);
  EXPECT_TRUE(deliveries.on_commit("0", 1, 0));
  EXPECT_FALSE(deliveries.on_commit(std::to_string(Deliveries::kQueuesMax), 1, 0));
}

TEST(ModeFollowerTest, DrainsAloneUntilItsHoldEndsOrExpires) {
  ModeFollower follower(false);
  follower.hold(true, 0);
  follower.advance(queueing::kSwitchLeaseMs - 1);
  EXPECT_EQ(follower.phase(), SwitchPhase::draining);
  EXPECT_TRUE(follower.follows_record());
  follower.advance(queueing::kSwitchLeaseMs);
  EXPECT_EQ(follower.phase(), SwitchPhase::serving);
  follower.hold(true, 20'000);
  follower.hold(false, 20'000);
  EXPECT_EQ(follower.phase(), SwitchPhase::serving);
}

}  // namespace
}  // namespace gantry::pull_via_pop
