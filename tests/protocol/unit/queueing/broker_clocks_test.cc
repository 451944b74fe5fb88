#include "queueing/broker_clocks.h"

#include <gtest/gtest.h>

#include "base/parse_number.h"
#include "queueing/pop_size.h"
#include "wire/codes.h"

namespace gantry::queueing {
namespace {

// An Apache broker with an empty queue, at no distance.
class BrokerClocksTest : public testing::Test {
 protected:
  using AttemptsAndWait = std::pair<int, std::int64_t>;

  wire::Command respond(const wire::Command& request) {
    const auto number = [&](const char* field) {
      return parse_number<std::int64_t>(request.fields.get(field)).value();
    };
    const std::int64_t born_ms = number("bornTime") == 0 && fills_in_zero_ ? now_ms_ + lead_ms_ : number("bornTime");
    const std::int64_t left_ms = born_ms + number("pollTime") - now_ms_ - lead_ms_;
    if (left_ms < -500 || rejects_all_)
      return wire::make_response(request, wire::response_code::kPollingTimeout, "timeout too much");
    if (number("pollTime") > 0) now_ms_ += left_ms;
    wire::Command response = wire::make_response(request, wire::response_code::kPollingTimeout);
    response.fields.set("popTime", std::to_string(now_ms_ + lead_ms_));
    return response;
  }

  AttemptsAndWait poll(std::int64_t wait_ms) {
    TimedPop pop{wire::make_request(wire::request_code::kPopMessage), "b"};
    pop.request.fields.set("pollTime", std::to_string(wait_ms));
    for (;;) {
      const wire::Command response = respond(clocks_.next_attempt(pop, now_ms_));
      if (!clocks_.on_response(pop, response, now_ms_)) return {pop.attempts, now_ms_ - pop.began_ms};
    }
  }

  BrokerClocks clocks_;
  std::int64_t now_ms_ = 7, lead_ms_ = 1'800'000'000'000;
  bool fills_in_zero_ = false, rejects_all_ = false;
};

TEST_F(BrokerClocksTest, LeavesTheTimeToABrokerThatFillsItIn) {
  fills_in_zero_ = true;
  EXPECT_EQ(poll(5'000), AttemptsAndWait(1, 5'000));
}

TEST_F(BrokerClocksTest, NeedsNoClockForAPopThatDoesNotWait) { EXPECT_EQ(poll(0), AttemptsAndWait(1, 0)); }

TEST_F(BrokerClocksTest, ReadsTheClockOfAnyOtherBrokerOnceAndAgainWhenItJumps) {
  for (int round = 0; round < 2; ++round, lead_ms_ += 90'000) {
    EXPECT_EQ(poll(5'000), AttemptsAndWait(3, 5'000));
    EXPECT_EQ(poll(5'000), AttemptsAndWait(1, 5'000));
  }
}

TEST_F(BrokerClocksTest, GivesUpAfterThreeAttempts) {
  rejects_all_ = true;
  EXPECT_EQ(poll(5'000), AttemptsAndWait(3, 0));
}

TEST(PopSize, IsLimitedOnlyIfALargeMessageFromEachQueueWouldNotFit) {
  constexpr std::size_t kBytes = std::size_t{64} << 20;
  EXPECT_EQ(pop_count_within(kBytes, 14, 32), 32);
  EXPECT_EQ(pop_count_within(kBytes, 15, 32), 15);
  EXPECT_EQ(pop_count_within(kBytes, 64, 4), 4);
  EXPECT_EQ(pop_count_within(0, 1, 32), 32);
}

}  // namespace
}  // namespace gantry::queueing
