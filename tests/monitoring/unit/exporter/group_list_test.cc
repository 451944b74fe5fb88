#include "exporter/list/group_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gantry::exporter {
namespace {

LagRow topic_with(std::int64_t lag, std::optional<std::int64_t> age_ms = 0, std::int64_t end_offset = 1'000) {
  return {.name = "t", .lag = {lag, true}, .oldest_age_ms = {age_ms, true}, .end_offset = end_offset};
}

LagRow unread_topic() { return to_row("u", {}); }

TEST(GroupListTest, AnUnreadTopicOrBrokerMakesTheSumsLowerBounds) {
  const GroupRow whole = to_group_row("g", {topic_with(280, 5), topic_with(280, 9)});
  EXPECT_EQ(whole.lag.exact(), 560);
  EXPECT_EQ(whole.oldest_age_ms.exact(), 9);
  for (const GroupRow& partial : {to_group_row("g", {topic_with(280), unread_topic()}),
                                  to_group_row("g", {topic_with(280)}, {"broker-b was not read"})}) {
    EXPECT_EQ(partial.lag.certainty(), lag::Certainty::lower_bound);
    EXPECT_EQ(partial.lag.at_least, 280);
    EXPECT_EQ(partial.unknown.size(), 1U);
  }
  EXPECT_EQ(to_group_row("g", {unread_topic()}).lag.certainty(), lag::Certainty::unknown);
}

TEST(GroupListTest, TheTotalIsCompleteOnlyIfEveryGroupWasRead) {
  GroupList list;
  EXPECT_EQ(total_lag(list).exact(), 0);
  list.groups = {to_group_row("unused", {}), to_group_row("all", {{.name = "t", .broadcasts = true}})};
  EXPECT_EQ(total_lag(list).at_least, std::nullopt);
  list.groups.push_back(to_group_row("behind", {topic_with(7)}));
  EXPECT_EQ(total_lag(list).exact(), 7);
  list.groups.push_back(to_group_row("unread", {}, {"denied"}));
  EXPECT_EQ(total_lag(list).certainty(), lag::Certainty::lower_bound);
}

TEST(GroupListTest, TheLongestWaitIsFirstAndUnknownGroupsPrecedeIdleOnes) {
  GroupList list;
  list.groups = {to_group_row("a-unused", {}),
                 to_group_row("b-idle", {topic_with(0)}),
                 to_group_row("c-unread", {}, {"denied"}),
                 to_group_row("d-no-age", {topic_with(900, std::nullopt)}),
                 to_group_row("e-large", {topic_with(500, 10)}),
                 to_group_row("f-old", {topic_with(1, 90)})};
  sort_by_wait(list);
  std::string order;
  for (const GroupRow& group : list.groups) order += group.name.front();
  EXPECT_EQ(order, "fedcba");
}

TEST(GroupListTest, GroupsThatAreReallyBehindPrecedeThoseWithLongerWaits) {
  constexpr std::int64_t kDaysMs = 216'000'000;
  const auto group = [](std::string name, std::int64_t consumers, std::vector<LagRow> topics) {
    GroupRow row = to_group_row(std::move(name), std::move(topics));
    row.consumers = consumers;
    return row;
  };
  LagRow uncommitted = topic_with(900, kDaysMs + 2), left = topic_with(900, kDaysMs + 1);
  uncommitted.never_committed = left.is_left = true;
  GroupList list;
  list.groups = {
      group("a-healthy", 2, {topic_with(3, 400)}),     group("b-abandoned", 0, {topic_with(900, kDaysMs)}),
      group("c-left", 2, {left, topic_with(3, 400)}),  group("d-console", 1, {uncommitted}),
      group("e-slow", 2, {topic_with(50, 40'000)}),    group("f-left-and-slow", 2, {left, topic_with(50, 50'000)}),
      group("g-outage", 0, {topic_with(50, 200'000)}), group("h-stuck-for-days", 2, {topic_with(50, kDaysMs)})};
  sort_by_wait(list);
  std::string order;
  for (const GroupRow& one : list.groups) order += one.name.front();
  EXPECT_EQ(order, "hgfedcba");
}

TEST(GroupListTest, OnlyARiseBeyondTheCommitsNoiseIsGrowth) {
  struct Case {
    const char* what;
    std::int64_t consumers, arrived, lag, wait_ms;
    bool grows;
  };
  for (const Case& one :
       {Case{"between two commits", 2, 3'000, 450, 4'500, false}, Case{"a single message", 2, 1, 1, 300, false},
        Case{"a slow handler that keeps up", 2, 3'000, 200, 20'000, false},
        Case{"falling behind", 2, 3'000, 900, 9'000, true}, Case{"stuck", 2, 3, 3, 25'000, true},
        Case{"without consumers", 0, 1, 1, 300, true}}) {
    LagRow after = topic_with(one.lag, one.wait_ms, 1'000 + one.arrived);
    after.consumers = one.consumers;
    EXPECT_EQ(trend_between(topic_with(0), after, std::chrono::seconds(30)).is_growing, one.grows) << one.what;
  }
}

TEST(GroupListTest, ALowerBoundIncludesNoEstimate) {
  lag::LagReading reading{.lag = 696, .oldest_age_ms = 9'000, .unconfirmed = 300, .confirmed_age_ms = 2'000};
  const GroupRow whole = to_group_row("g", {to_row("t", reading), topic_with(100, 5'000)});
  EXPECT_EQ(whole.lag.exact(), 796);
  EXPECT_EQ(whole.oldest_age_ms.exact(), 9'000);
  const GroupRow partial = to_group_row("g", whole.topics, {"broker-b was not read"});
  EXPECT_EQ(partial.lag.at_least, 496);
  EXPECT_EQ(partial.oldest_age_ms.at_least, 5'000);
}

TEST(GroupListTest, TwoReadingsGiveTheRatesAndTheTimeToCatchUp) {
  const auto trend = [](const LagRow& after) {
    const LagTrend found = trend_between(topic_with(300), after, std::chrono::seconds(10));
    return std::vector{found.in_per_s, found.out_per_s, found.catch_up_s};
  };
  constexpr auto kNone = std::nullopt;
  using testing::ElementsAre;
  EXPECT_THAT(trend(topic_with(200, 0, 1'050)), ElementsAre(5, 15, 20));
  EXPECT_THAT(trend(topic_with(0)), ElementsAre(0, 30, 0));
  EXPECT_THAT(trend(topic_with(320, 0, 1'050)), ElementsAre(5, 3, kNone));
  EXPECT_THAT(trend(topic_with(900)), ElementsAre(0, kNone, kNone)) << "the group's offsets were reset";
  EXPECT_THAT(trend(topic_with(5, 0, 5)), ElementsAre(kNone, kNone, kNone)) << "the topic was recreated";
  LagRow bound = topic_with(100);
  bound.lag.is_complete = false;
  EXPECT_THAT(trend(bound), ElementsAre(kNone, kNone, kNone)) << "a lost broker's backlog was not consumed";
}

TEST(GroupListTest, ATopicThatJoinsDuringTheWatchIsNoBurstOfArrivals) {
  GroupList before, after;
  after.read_at = before.read_at + std::chrono::seconds(10);
  LagRow joined = topic_with(5);
  joined.name = "new";
  before.groups = {to_group_row("g", {topic_with(300)})};
  after.groups = {to_group_row("g", {topic_with(200), joined})};
  add_trends(before, after);
  EXPECT_EQ(after.groups[0].topics[0].trend.out_per_s, 10);
  EXPECT_EQ(after.groups[0].trend.in_per_s, std::nullopt);
}

}  // namespace
}  // namespace gantry::exporter
