#include "pull_via_pop/ack_history.h"

#include <gtest/gtest.h>

namespace gantry::pull_via_pop {
namespace {

Receipt receipt_at(std::int64_t offset, const char* broker = "b") {
  Receipt receipt{"t", {}, static_cast<std::uint64_t>(offset)};
  receipt.handle.broker_name = broker;
  receipt.handle.queue_offset = offset;
  return receipt;
}

class AckHistoryTest : public testing::Test {
 protected:
  AckHistoryTest() {
    for (const std::int64_t offset : {5, 9, 3, 5}) history_.add(receipt_at(offset), 0);
  }
  AckHistory history_;
};

TEST_F(AckHistoryTest, ExpectsAReplayOnlyFromABrokerThatWasUnavailable) {
  history_.on_unavailable("other", 10);
  EXPECT_FALSE(history_.is_replayed(receipt_at(3), 20));
  history_.on_unavailable("b", 30);
  for (std::int64_t offset = 0; offset < 11; ++offset)
    EXPECT_EQ(history_.is_replayed(receipt_at(offset), 40), offset == 3 || offset == 5 || offset == 9) << offset;
  EXPECT_FALSE(history_.is_replayed(receipt_at(3, "other"), 40));
}

TEST_F(AckHistoryTest, DeliversAnotherMessageAtTheSameOffset) {
  history_.on_unavailable("b", 0);
  Receipt other = receipt_at(5);
  ++other.fingerprint;
  EXPECT_FALSE(history_.is_replayed(other, 0));
}

TEST_F(AckHistoryTest, SkipsASecondReplay) {
  history_.on_unavailable("b", 0);
  for (const std::int64_t now_ms : {0, 5'000}) {
    for (const std::int64_t offset : {3, 5, 9}) EXPECT_TRUE(history_.is_replayed(receipt_at(offset), now_ms));
    EXPECT_FALSE(history_.is_replayed(receipt_at(10), now_ms));
    history_.on_empty({"b", 0, "t"}, now_ms);
  }
  EXPECT_FALSE(history_.is_replayed(receipt_at(3), AckHistory::kReplayMs));
}

TEST_F(AckHistoryTest, DeliversAResetThatPassesThroughTheProxy) {
  history_.on_unavailable("b", 0);
  EXPECT_TRUE(history_.is_replayed(receipt_at(9), 0));
  history_.on_reset({"b", 0, "t"}, 0);
  EXPECT_FALSE(history_.is_replayed(receipt_at(3), 1'000));

  history_.on_unavailable("b", 2'000);
  history_.on_empty({"b", 0, "t"}, 2'000);
  EXPECT_FALSE(history_.is_replayed(receipt_at(3), 3'000)) << "the earlier outage's replay does not count";
}

TEST_F(AckHistoryTest, DeliversAResetAfterAnOutageWithoutAReplay) {
  history_.on_unavailable("b", 0);
  EXPECT_FALSE(history_.is_replayed(receipt_at(10), 0));
  EXPECT_FALSE(history_.is_replayed(receipt_at(3), 1'000));

  history_.on_unavailable("b", 2'000);
  history_.on_empty({"b", 0, "t"}, 2'000);
  EXPECT_FALSE(history_.is_replayed(receipt_at(3), 3'000));

  history_.on_unavailable("b", 4'000);
  EXPECT_FALSE(history_.is_replayed(receipt_at(3), 4'000 + AckHistory::kReplayMs));
}

TEST_F(AckHistoryTest, RecognizesTheRedeliveryOfADroppedAcknowledgement) {
  const auto is_skipped = [&](std::uint64_t identity, std::int64_t first_pop_time_ms) {
    Receipt copy{"%RETRY%g_t", receipt_at(0).handle, 0, identity, first_pop_time_ms};
    return history_.is_replayed(copy, 100'000);
  };
  history_.on_unavailable("b", 0);
  for (const std::uint64_t identity : {0U, 7U}) {
    Receipt receipt = receipt_at(20);
    receipt.identity = identity;
    receipt.handle.pop_time_ms = 500;
    history_.add(receipt, 1'000);
  }
  EXPECT_TRUE(is_skipped(7, 500));
  EXPECT_FALSE(is_skipped(7, 501)) << "popped again after a reset";
  EXPECT_FALSE(is_skipped(8, 500));
  EXPECT_FALSE(is_skipped(0, 500)) << "has no ID";
  history_.add(receipt_at(21), AckHistory::kRecoveryMs);
  EXPECT_FALSE(is_skipped(7, 500));
}

TEST_F(AckHistoryTest, OutlastsALongOutage) {
  for (std::int64_t now_ms = 0; now_ms <= 600'000; now_ms += 3'000) history_.on_unavailable("b", now_ms);
  EXPECT_TRUE(history_.is_replayed(receipt_at(3), 601'000));
}

TEST_F(AckHistoryTest, IsLimitedInTimeAndSize) {
  history_.on_unavailable("b", AckHistory::kKeepMs);
  EXPECT_EQ(history_.size(), 0U);
  for (std::int64_t offset = 0; offset <= std::int64_t{AckHistory::kEntriesMax}; ++offset)
    history_.add(receipt_at(offset), AckHistory::kKeepMs);
  history_.add(receipt_at(0, "other"), AckHistory::kKeepMs);
  EXPECT_EQ(history_.size(), AckHistory::kEntriesMax);
  history_.on_unavailable("b", AckHistory::kKeepMs);
  EXPECT_FALSE(history_.is_replayed(receipt_at(0), AckHistory::kKeepMs));
  EXPECT_TRUE(history_.is_replayed(receipt_at(1), AckHistory::kKeepMs));
}

TEST_F(AckHistoryTest, KeepsOneEntryForAnOffset) { EXPECT_EQ(history_.size(), 3U); }

// The producer has sent the message again, so it has the ID of an acknowledged one.
TEST_F(AckHistoryTest, DeliversAKnownMessageThatIsNoRedelivery) {
  history_.on_unavailable("b", 10);
  Receipt receipt = receipt_at(20);
  receipt.identity = 7;
  history_.add(receipt, 20);
  receipt.handle.queue_offset = 21;
  EXPECT_FALSE(history_.is_replayed(receipt, 30));
}

}  // namespace
}  // namespace gantry::pull_via_pop
