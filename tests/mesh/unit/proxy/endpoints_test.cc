#include "proxy/upstream/endpoints.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/clock.h"

namespace gantry::proxy {
namespace {

using Outcome = Endpoint::Outcome;
using testing::HasSubstr;

constexpr Endpoint::Load kSend{.bytes = 100};
constexpr Endpoint::Load kPoll{.bytes = 100, .waits = true};

TEST(Endpoints, GivenItsLimitsThenMoreIsRefusedUntilSomethingHasEndedAndLongPollsAreNotCounted) {
  Endpoints all({.requests_max = 2, .bytes_max = 250, .client_requests_min = 0});
  Endpoint& broker = all.at("a:1");
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(broker.begin(kPoll));
  EXPECT_TRUE(broker.begin(kSend));
  const auto large = broker.begin({.bytes = 151});
  ASSERT_FALSE(large);
  EXPECT_EQ(large.error().code, Errc::resource_exhausted);
  EXPECT_TRUE(broker.begin(kSend));
  EXPECT_FALSE(broker.begin({}));
  EXPECT_EQ(broker.refused, 2u);
  broker.end(kSend, Outcome::answered);
  EXPECT_TRUE(broker.begin({}));
}

TEST(Endpoints, GivenOneClientWithMuchUnderWayThenOthersMayStillAsk) {
  Endpoints all({.requests_max = 2, .client_requests_max = 2, .client_requests_min = 1});
  Endpoint& broker = all.at("a:1");
  EXPECT_TRUE(broker.begin(kSend, 0));
  EXPECT_TRUE(broker.begin(kSend, 1));
  EXPECT_FALSE(broker.begin(kSend, 2));
  EXPECT_TRUE(broker.begin(kPoll, 2));
  EXPECT_TRUE(broker.begin(kSend, 0));
}

TEST(Endpoints, GivenABrokerThatGivesNoAnswersThenItIsInDoubtAndRefusesWhenTheProbeHasNone) {
  Endpoints all({});
  Endpoint& broker = all.at("a:1");
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(broker.begin(kSend));
    broker.end(kSend, Outcome::unanswered);
  }
  ASSERT_TRUE(all.at("b:1").begin(kSend));
  EXPECT_THAT(all.in_doubt(net::steady_now_ms()), testing::ElementsAre("a:1"));
  EXPECT_TRUE(broker.begin(kSend)) << "it is only in doubt";
  broker.health.probe_begun();
  broker.health.probed(net::steady_now_ms(), false);
  for (const Endpoint::Load& load : {kSend, kPoll}) {
    const auto refused = broker.begin(load);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Errc::unavailable);
    EXPECT_THAT(refused.error().message, HasSubstr("a:1"));
  }
  EXPECT_TRUE(all.at("b:1").begin(kSend));
}

TEST(Endpoints, GivenClientsThatLeaveThenItIsNotTheBrokersFault) {
  Endpoints all({});
  Endpoint& broker = all.at("a:1");
  for (int i = 0; i < 50; ++i) {
    ASSERT_TRUE(broker.begin(kSend));
    broker.end(kSend, Outcome::abandoned);
  }
  EXPECT_EQ(broker.failures, 0u);
  EXPECT_THAT(all.in_doubt(net::steady_now_ms() + 60'000), testing::IsEmpty());
}

TEST(Endpoints, GivenManyAddressesThenThoseWithoutUseAreForgotten) {
  Endpoints all({});
  Endpoint& used = all.at("used:1");
  used.connections = 1;
  for (int i = 0; i < 5'000; ++i) all.at("gone:" + std::to_string(i));
  EXPECT_LE(all.all().size(), 1'000u);
  EXPECT_EQ(&all.at("used:1"), &used);
}

}  // namespace
}  // namespace gantry::proxy
