// What a consumer does with failed POPs, and with clients that reach its limits.
#include "unit/pull_via_pop/consumer_fixture.h"

namespace gantry::pull_via_pop {
namespace {

TEST_F(ConsumerTest, TellsTheClientWhyAPopFailed) {
  const std::pair<std::int32_t, const char*> cases[] = {
      {wire::response_code::kRequestCodeNotSupported, "broker b does not support POP"},
      {wire::response_code::kServiceNotAvailable, "POP needs the master of broker b"},
      {wire::response_code::kNoPermission, "POP from broker b failed"},
      {wire::response_code::kSuccess, "popTime"},  // The response has no header.
  };
  for (const auto& [code, text] : cases) {
    ASSERT_EQ(pull(kStart).pops.size(), 1U);
    consumer_.on_pop_response(queue_, failure(code), now_);
    EXPECT_THAT(consumer_.advance(now_).responses.at(0).error, testing::HasSubstr(text));
  }
}

// The new master may be in RocksDB mode, where a POP would skip what was prefetched.
TEST_F(ConsumerTest, ChecksTheBrokersModeAgainAfterAnOutage) {
  pull(kStart);
  consumer_.on_pop_response(queue_, failure(wire::response_code::kServiceNotAvailable), now_);
  consumer_.advance(now_);
  send_pull(kStart);
  const Actions actions = consumer_.advance(now_);
  EXPECT_TRUE(actions.pops.empty());
  EXPECT_EQ(actions.gate_requests.at(0).command.code, wire::request_code::kGetBrokerConfig);
}

TEST_F(ConsumerTest, RespondsToAPullThatTheClientHasReplaced) {
  pull(kStart);
  const PullResponse response = pull(kStart).responses.at(0);
  EXPECT_EQ(response.id, 1U);
  EXPECT_EQ(response.code, wire::response_code::kPullNotFound);
}

TEST_F(ConsumerTest, LimitsItsQueues) {
  for (; std::cmp_less_equal(queue_.queue_id, Consumer::kQueuesMax); ++queue_.queue_id)
    consumer_.committed_offset(queue_, 1);
  EXPECT_NE(consumer_.committed_offset({"b", 0, "t"}, 5'000), kStart);
  for (queue_.queue_id = 0; std::cmp_less_equal(queue_.queue_id, Consumer::kQueuesMax); ++queue_.queue_id)
    send_pull(kStart);
  EXPECT_THAT(consumer_.advance(now_).responses.at(0).error, testing::HasSubstr("at most 4096 queues"));
}

TEST_F(ConsumerTest, KnowsNothingOfAQueueThatItDoesNotRead) {
  pull_flags_ = wire::pull_flag::kLitePull;
  pull(kStart);
  EXPECT_EQ(consumer_.seek_limit({"b", 1, "t"}), std::nullopt);
  EXPECT_FALSE(consumer_.on_reset({"b", 1, "t"}, 0, now_));
}

}  // namespace
}  // namespace gantry::pull_via_pop
