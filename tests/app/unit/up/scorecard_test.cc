#include "up/scorecard.h"

#include <gmock/gmock.h>

namespace gantry::up {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Scorecard::Reading queue_at(double t_s, std::int32_t replicas, std::int64_t produced, std::int64_t consumed) {
  return {t_s, replicas, std::vector<Scorecard::Queue>{{"only", produced, consumed}}, "Why."};
}

TEST(Scorecard, CountsEachMessageOnceAsLateOrOnTime) {
  Scorecard card("orders", 20);
  card.add(queue_at(0, 1, 1'100, 1'000));
  card.add(queue_at(10, 1, 1'200, 1'050));
  EXPECT_THAT(card.add(queue_at(25, 1, 1'200, 1'060)), ElementsAre(testing::HasSubstr("include the handling time")));
  EXPECT_EQ(card.status(), "orders: wait 25 of 20 s, 1 replica");
  EXPECT_THAT(card.add(queue_at(28, 3, 1'200, 1'150)), ElementsAre("orders goes from 1 to 3 replicas. Why."));
  EXPECT_THAT(card.add(queue_at(30, 3, 1'200, 1'200)), IsEmpty());
  EXPECT_EQ(card.summary(),
            "orders: longest wait 25 s, 20.0 % over 20 s, 34 replica-seconds, 1 change of size, longest pause 0 s; the "
            "waits include the handling time");
}

TEST(Scorecard, AWaitEndsWhenTheHandlerStarts) {
  Scorecard card("orders", 20);
  const auto add = [&](double t_s, std::int64_t produced, std::int64_t started) {
    return card.add({t_s, 1, std::vector<Scorecard::Queue>{{"only", produced, 0, started}}});
  };
  add(0, 10, 10);
  add(90, 20, 20);
  EXPECT_EQ(card.summary(), "orders: longest wait 0 s, 0.0 % over 20 s, 90 replica-seconds");
  EXPECT_THAT(add(115, 20, 15), IsEmpty()) << "a new report corrects the estimate";
  EXPECT_EQ(card.summary(), "orders: longest wait 25 s, 25.0 % over 20 s, 115 replica-seconds");
}

TEST(Scorecard, AnUnknownReadingIsNoWaitOfZero) {
  Scorecard card("orders", 20);
  card.add({.t_s = 0, .replicas = 2});
  EXPECT_EQ(card.status(), "orders: wait unknown of 20 s, 2 replicas");
  EXPECT_TRUE(card.to_json(false).at("late_ratio").is_null());
}

// The queue gets 10 messages a second, and the size changes at second 10. No commit comes between the two moments.
std::vector<std::string> news_without_commits(Scorecard& card, int from_s, int until_s) {
  std::vector<std::string> news;
  for (int t = 0; t < 200; ++t) {
    const int committed_s = t > from_s && t <= until_s ? from_s : t;
    std::ranges::copy(card.add(queue_at(t, t < 10 ? 1 : 4, 10 * t + 5, 10 * committed_s)), std::back_inserter(news));
  }
  return news;
}

TEST(Scorecard, APauseIsTheTimeWithoutACommitAfterAChange) {
  const struct {
    int from_s, until_s, pause_s;
  } cases[] = {{20, 27, 7}, {5, 14, 4}, {50, 90, 40}, {20, 21, 0}, {2, 8, 0}, {100, 120, 0}};
  for (const auto& one : cases) {
    Scorecard card("orders", 60);
    std::vector<std::string> expected{"orders goes from 1 to 4 replicas. Why."};
    if (one.pause_s > 0)
      expected.push_back("orders: the change from 1 to 4 replicas paused it for " + std::to_string(one.pause_s) +
                         " s.");
    EXPECT_EQ(news_without_commits(card, one.from_s, one.until_s), expected) << one.from_s;
  }
}

TEST(Scorecard, AnEmptyQueueIsNotPausedAndAnUnreadOneIsUnknown) {
  Scorecard idle("idle", 20);
  Scorecard unread("unread", 20);
  for (int t = 0; t < 30; ++t) {
    idle.add(queue_at(t, t < 10 ? 4 : 1, 100, 100));
    unread.add({.t_s = static_cast<double>(t), .replicas = t < 10 ? 4 : 1});
  }
  EXPECT_EQ(idle.to_json(false).at("longest_pause_s").as_double(), 0);
  EXPECT_TRUE(boost::json::value(unread.to_json(true)).at_pointer("/changes/0/pause_s").is_null());
}

TEST(Scorecard, AQueueThatWaitsForItsBusyConsumerIsNotPaused) {
  Scorecard card("orders", 20);
  for (std::int64_t t = 0; t < 30; ++t) {
    card.add({static_cast<double>(t), t < 10 ? 1 : 2,
              std::vector<Scorecard::Queue>{{"first", 9'000, 100 * t}, {"second", 9'000, 0}}});
  }
  EXPECT_EQ(card.to_json(false).at("longest_pause_s").as_double(), 0);
}

TEST(Scorecard, TheNextChangeEndsTheMeasurementOfAPause) {
  Scorecard card("orders", 20);
  card.add(queue_at(0, 1, 100, 0));
  card.add(queue_at(1, 2, 100, 10));
  EXPECT_THAT(card.add(queue_at(9, 4, 100, 10)),
              ElementsAre("orders: the change from 1 to 2 replicas paused it for 8 s.",
                          "orders goes from 2 to 4 replicas. Why."));
  EXPECT_THAT(card.summary(), testing::HasSubstr("2 changes of size, longest pause 8 s"));
}

TEST(Scorecard, AChangeHasTheReasonOfTheRequestThatItFollows) {
  Scorecard card("orders", 20);
  card.add({0, 3, {}, "A probe.", 4});
  EXPECT_THAT(card.add({1, 4, {}, "A limit.", 4}), ElementsAre("orders goes from 3 to 4 replicas. A probe."));
  card.add({2, 4, {}, "A return.", 3});
  card.add({3, 4, {}, "No load.", 1});
  EXPECT_THAT(card.add({4, 3, {}, "No load.", 1}), ElementsAre("orders goes from 4 to 3 replicas. A return."));
  EXPECT_THAT(card.add({5, 2, {}, "No load.", 1}), ElementsAre(testing::HasSubstr("The HPA also applies its bounds")));
}

}  // namespace
}  // namespace gantry::up
