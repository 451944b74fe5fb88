#include "backlog/combine.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "backlog/consumer_reports.h"

namespace gantry::lag {
namespace {

// Two brokers, each with a lag of 6, of which 2 are in flight, and the same consumer.
class CombineTest : public testing::Test {
 protected:
  CombineTest() {
    const auto members = std::make_shared<wire::ConsumerConnection>();
    members->connection_set.push_back({.client_id = "host@1"});
    for (const char* name : {"a", "b"}) {
      FactsAtBroker& broker = facts_.brokers.emplace_back();
      broker.name = name;
      broker.queues = facts_of(name, 1, {{0, 0, 10}});
      add_group(broker.queues, {.broker_offset = 10, .consumer_offset = 4, .pull_offset = 6, .delay_ms = 700});
      broker.members.emplace(members);
      broker.retries.emplace(Retries{.messages = 1});
      broker.dead_letters.emplace(2);
      broker.delayed.emplace(DelayedCounts{3, 4});
    }
  }

  LagReading at_minute(int minute) { return combine(facts_, memory_, minute * 60'000); }
  LagReading now() { return at_minute(0); }
  FactsAtBroker& second() { return facts_.brokers[1]; }
  static std::unexpected<Error> failure() { return fail(Errc::timeout, "no response"); }

  PairFacts facts_{"t", "g"};
  GroupMemory memory_;
};

TEST_F(CombineTest, AddsTheBrokersAndCountsAConsumerOnce) {
  second().sample = {1, 4};
  const LagReading all = now();
  EXPECT_THAT(
      std::vector({all.lag, all.in_flight, all.retry, all.dead_letter, all.delayed, all.delayed_retry, all.consumers}),
      testing::ElementsAre(12, 4, 2, 4, 6, 8, 1));
  EXPECT_EQ(all.own_share, 0.25);
  EXPECT_TRUE(all.unknown.empty() && all.estimates.empty());
}

TEST_F(CombineTest, NoSetOfMissingDetailsRemovesTheLag) {
  const FactsAtBroker whole = second();
  for (unsigned set = 0; set < 32; ++set) {
    const auto lacks = [set](unsigned detail) { return (set >> detail & 1U) != 0; };
    second() = whole;
    if (lacks(0)) second().retries.emplace(failure());
    if (lacks(1)) second().dead_letters.emplace(failure());
    if (lacks(2)) second().delayed.emplace(failure());
    if (lacks(3)) second().members.emplace(failure());
    if (lacks(4)) second().lite.emplace(failure());
    const LagReading some = now();
    EXPECT_EQ(some.lag, 12);
    EXPECT_THAT(std::vector({!some.retry, !some.dead_letter, !some.delayed, !some.consumers}),
                testing::ElementsAre(lacks(0), lacks(1), lacks(2), lacks(3)));
    EXPECT_EQ(std::ssize(some.unknown), lacks(0) + lacks(1) + lacks(2) + lacks(3));
    EXPECT_EQ(std::ssize(some.estimates), lacks(3) + lacks(4));
  }
}

TEST_F(CombineTest, MissingOffsetsMakeTheSumsUnknown) {
  second().failed = failure().error();
  EXPECT_FALSE(now().lag || now().retry || now().consumers);
  EXPECT_EQ(now().queues.at(0).lag, 6);
  facts_.brokers.clear();
  EXPECT_EQ(now().unknown.at(0), "no broker holds the topic");
}

TEST_F(CombineTest, ALostBrokerLeavesALowerBound) {
  EXPECT_EQ(now().certainty(), Certainty::complete);
  second().failed = failure().error();
  EXPECT_EQ(now().certainty(), Certainty::lower_bound);
  EXPECT_EQ(now().gaps.at(0).kind, Gap::Kind::broker);
  const LagReading part = known_part_of(now());
  EXPECT_THAT(std::vector({now().lag_at_least(), part.lag, part.retry, part.consumers}),
              testing::ElementsAre(6, 6, 1, 1));
  facts_.brokers.front().failed = failure().error();
  EXPECT_EQ(now().certainty(), Certainty::unknown);
}

TEST_F(CombineTest, MissingOrOvertakenReportsLeaveALowerBound) {
  for (FactsAtBroker& broker : facts_.brokers) broker.profile.pop = true;
  facts_.held = Held{.gap = Gap{Gap::Kind::permission, "denied"}};
  EXPECT_EQ(now().certainty(), Certainty::lower_bound);
  EXPECT_EQ(now().lag, 12);
  EXPECT_FALSE(now().in_flight || now().shown(0));
  facts_.held = Held{.counted = 1, .delivered_since = 90, .unusual_since = 10};
  EXPECT_EQ(now().certainty(), Certainty::complete);
  EXPECT_EQ(now().lag, 13);
  facts_.held->unusual_since = 80;
  EXPECT_EQ(now().gaps.at(0).messages_max, 90);
  facts_.held.reset();
  EXPECT_EQ(now().certainty(), Certainty::complete) << "the reports are turned off";
  second().members.emplace(failure());
  EXPECT_EQ(now().certainty(), Certainty::lower_bound);
}

TEST_F(CombineTest, NoEstimateRaisesALowerBound) {
  facts_.brokers.front().failed = failure().error();
  const FactsAtBroker whole = second();
  second().queues[0].scanned = ScannedBacklog{.lag = 5, .estimate = "partly", .unconfirmed = 3};
  EXPECT_EQ(now().lag_at_least(), 2);
  EXPECT_EQ(known_part_of(now()).lag, 5) << "a trigger sizes by the estimate, as it does without the outage";
  second() = whole;
  second().is_slave = true;
  EXPECT_EQ(now().lag_at_least(), 0) << "a slave's offsets can be a minute old";
  second() = whole;
  second().members.emplace(failure());
  EXPECT_EQ(now().lag_at_least(), 0) << "the group may have a filter";
}

TEST_F(CombineTest, MembersThatSubscribeOnlyToOtherTopicsHaveLeft) {
  const auto members = std::make_shared<wire::ConsumerConnection>();
  members->connection_set.push_back({.client_id = "host@1"});
  members->subscription_table["other"];
  for (FactsAtBroker& broker : facts_.brokers) broker.members.emplace(members);
  EXPECT_TRUE(now().has_left_topic);
  members->subscription_table["t"];
  EXPECT_FALSE(now().has_left_topic);
}

TEST_F(CombineTest, ASlaveOrADisputedMasterGivesAnEstimate) {
  second().is_slave = second().is_disputed = true;
  EXPECT_EQ(now().estimates.size(), 2U);
}

TEST_F(CombineTest, AnEndpointHidesTheMessagesInFlight) {
  second().is_behind_endpoint = true;
  EXPECT_FALSE(now().in_flight);
  EXPECT_EQ(now().unknown.at(0).cause, Cause::not_at_endpoint);
  second().members.emplace();
  EXPECT_EQ(now().in_flight, 2);
}

TEST_F(CombineTest, AScanOrALiteLagReplacesTheOffsets) {
  second().profile.filter = tag_filter("A");
  second().queues[0].scanned = ScannedBacklog{.lag = 1, .estimate = "partly"};
  EXPECT_EQ(now().lag, 7);
  EXPECT_EQ(now().filter, tag_filter("A"));
  EXPECT_THAT(now().estimates, testing::ElementsAre("b: partly"));
  second().lite.emplace(LiteLag{.queue = {.broker = "b", .lag = 2}, .estimate = "lite"});
  EXPECT_EQ(now().lag, 8);
  EXPECT_THAT(now().estimates, testing::ElementsAre("lite"));
}

TEST_F(CombineTest, AddsWhatPopConsumersHold) {
  for (FactsAtBroker& broker : facts_.brokers) broker.profile.pop = true;
  EXPECT_EQ(now().unknown.at(0).cause, Cause::pop_unreported);
  facts_.held = Held{.counted = 1};
  facts_.held->queues[{"b", -1, "t"}] = {.unordered = 4, .retried = 1, .oldest_ms = 900};
  EXPECT_THAT(std::vector({now().lag, now().in_flight, now().ready, now().retry, now().oldest_age_ms}),
              testing::ElementsAre(16, 4, 12, 3, 900));
  EXPECT_TRUE(now().unknown.empty());
  facts_.held->missing = 1;
  EXPECT_EQ(now().lag, 21);
  EXPECT_EQ(now().estimates.size(), 1U);
  second().profile.unlisted_consumers = true;
  EXPECT_FALSE(now().in_flight || now().consumers);
}

TEST_F(CombineTest, RemembersAModeUnlessTheMembersReportAnother) {
  facts_.brokers.resize(1);
  FactsAtBroker& broker = facts_.brokers.front();
  broker.profile.pop = true;
  broker.member_mode = MemberMode::classic;
  EXPECT_FALSE(now().pop);
  broker.member_mode = MemberMode::orderly_pop;
  EXPECT_TRUE(keeps_order(now()));
  broker.profile.pop = false;
  EXPECT_TRUE(at_minute(59).pop);
  EXPECT_FALSE(at_minute(60).pop);
  broker.profile.broadcasting = true;
  EXPECT_EQ(at_minute(61).unknown.at(0).cause, Cause::broadcasts);
  broker.profile.broadcasting = false;
  EXPECT_FALSE(at_minute(62).lag);
  broker.profile.connected = true;
  EXPECT_EQ(at_minute(63).lag, 6);
}

TEST_F(CombineTest, OffsetsThatAdvanceWithoutMembersKeepTheLag) {
  for (FactsAtBroker& broker : facts_.brokers) broker.members.emplace();
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(now().consumers, 0);
    ++*second().queues[0].consumer_offset;
  }
  EXPECT_EQ(now().lag, 10);
  EXPECT_FALSE(now().consumers || now().in_flight);
  EXPECT_EQ(now().unknown.at(0).cause, Cause::members_unlisted);
}

TEST(GroupProfileTest, ComesFromTheHeartbeats) {
  wire::ConsumerConnection group{.connection_set = {{.client_id = "pod@7@0@k3x"}}};
  wire::SubscriptionData& subscription = group.subscription_table["t"];
  subscription.sub_string = "A";
  EXPECT_EQ(profile_of(group, "t").filter, tag_filter("A"));
  subscription.expression_type = "SQL92";
  EXPECT_EQ(profile_of(group, "t").filter->type, MessageFilter::Type::sql);
  subscription.class_filter_mode = true;
  EXPECT_TRUE(profile_of(group, "t").filter->matches_everything());
  EXPECT_FALSE(profile_of(group, "other").filter);
}

}  // namespace
}  // namespace gantry::lag
