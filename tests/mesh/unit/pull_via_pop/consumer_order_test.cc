// An ordered queue stays with the consumer that is processing its message.
#include "pull_via_pop/receipt_offset.h"
#include "unit/pull_via_pop/consumer_fixture.h"

namespace gantry::pull_via_pop {
namespace {

TEST(ReceiptOffset, NamesThePopAndTheMessageUntilTheGroupMovesOn) {
  constexpr std::int64_t kNowMs = 1'800'000'000'000;
  for (const std::int64_t real : {std::int64_t{800}, kOffsetsPerPop - 1, kOffsetsPerPop, std::int64_t{1} << 50}) {
    const std::int64_t offset = receipt_offset(kNowMs, real, first_virtual_offset(kNowMs + 60'000, true));
    EXPECT_TRUE(is_receipt(offset));
    EXPECT_EQ(pop_time_ms_of(offset), kNowMs);
    EXPECT_EQ(real_offset_of(offset, real), real);
    EXPECT_EQ(real_offset_of(offset, real - 800), real);
    EXPECT_EQ(real_offset_of(offset, real + 1), std::nullopt);
    EXPECT_EQ(real_offset_of(offset, -1), std::nullopt);
    const std::int64_t again = receipt_offset(kNowMs - 5'000, real, offset + 1);
    EXPECT_GT(again, offset);
    EXPECT_EQ(real_offset_of(again, real), real);
  }
}

class OrderlyConsumerTest : public ConsumerTest {
 protected:
  static constexpr std::int64_t kFirst = first_virtual_offset(1, true);

  OrderlyConsumerTest() {
    pull_flags_ = wire::pull_flag::kSuspend | wire::pull_flag::kCommitOffset;
    commit_in_pulls_ = kFirst;
  }
  std::int64_t receive() { return serve(pull(kFirst)).responses.at(0).next_offset; }
  void fail_pop(const wire::MessageQueue& name) {
    consumer_.on_pop_response(name, failure(wire::response_code::kServiceNotAvailable), now_);
    consumer_.advance(now_);
  }
};

TEST_F(OrderlyConsumerTest, KeepsItsQueueForALocksTimeAfterADisconnect) {
  receive();
  consumer_.on_disconnect();
  settle(consumer_.advance(now_));
  EXPECT_EQ(message(0).visible_at_ms, now_ + 40'000);
  EXPECT_TRUE(consumer_.is_done());
}

TEST_F(OrderlyConsumerTest, ReleasesAQueueThatItHasUnlocked) {
  receive();
  consumer_.on_lock(queue_, false);
  consumer_.on_disconnect();
  settle(consumer_.advance(now_));
  EXPECT_EQ(message(0).visible_at_ms, now_);
}

TEST_F(OrderlyConsumerTest, ReclaimsOnlyAnUnknownMessageThatIsRunningOrRecent) {
  EXPECT_FALSE(consumer_.can_reclaim(queue_, {kFirst, kFirst}, 0));
  const std::int64_t next = receive();
  EXPECT_FALSE(consumer_.can_reclaim(queue_, {next, kFirst}, 0));
  const Consumer other(group_, "other", {});
  EXPECT_TRUE(other.can_reclaim(queue_, {next, kFirst}, 3'600'000));
  EXPECT_TRUE(other.can_reclaim(queue_, {next, next}, 60'000));
  EXPECT_FALSE(other.can_reclaim(queue_, {next, next}, 3'600'000));
}

TEST_F(OrderlyConsumerTest, LocksItsMessageAgainOnABrokerThatHasForgottenIt) {
  const std::int64_t next = receive();
  pull(next);
  broker_.queues[0][0] = {};
  queue_.queue_id = 1;
  fail_pop(pull(kFirst).pops.at(0).queue);
  queue_.queue_id = 0;
  serve(consumer_.advance(now_ += 250));
  EXPECT_GT(message(0).visible_at_ms, now_);
  settle(commit(next));
  EXPECT_TRUE(message(0).acknowledged);
  EXPECT_EQ(stats().popped, 1U);
}

TEST_F(OrderlyConsumerTest, LetsTheHolderGoFirstAfterAnOutage) {
  fail_pop(pull(kFirst).pops.at(0).queue);
  EXPECT_TRUE(pull(kFirst).pops.empty());
  now_ += 5'000;
  EXPECT_EQ(pull(kFirst).pops.size(), 1U);
}

}  // namespace
}  // namespace gantry::pull_via_pop
