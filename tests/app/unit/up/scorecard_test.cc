#include "up/scorecard.h"

#include <gtest/gtest.h>

namespace gantry::up {
namespace {

Scorecard::Reading queue_at(double t_s, std::int32_t replicas, std::int64_t produced, std::int64_t consumed) {
  return {t_s, replicas, std::vector<Scorecard::Queue>{{"only", produced, consumed}}, "Why."};
}

TEST(Scorecard, CountsEachMessageOnceAsLateOrOnTime) {
  Scorecard card("orders", 20);
  card.add(queue_at(0, 1, 1'100, 1'000));
  card.add(queue_at(10, 1, 1'200, 1'050));
  card.add(queue_at(25, 1, 1'200, 1'060));
  EXPECT_EQ(card.status(), "orders: wait 25 of 20 s, 1 replica");
  EXPECT_EQ(card.add(queue_at(28, 3, 1'200, 1'150)), "orders goes from 1 to 3 replicas. Why.");
  EXPECT_EQ(card.add(queue_at(30, 3, 1'200, 1'200)), std::nullopt);
  EXPECT_EQ(card.summary(), "orders: longest wait 25 s, 20.0 % over 20 s, 34 replica-seconds");
}

TEST(Scorecard, AnUnknownReadingIsNoWaitOfZero) {
  Scorecard card("orders", 20);
  card.add({.t_s = 0, .replicas = 2});
  EXPECT_EQ(card.status(), "orders: wait unknown of 20 s, 2 replicas");
  EXPECT_TRUE(card.to_json(false).at("late_ratio").is_null());
}

TEST(Scorecard, NamesEachNewPauseOnce) {
  Scorecard card("orders", 20);
  EXPECT_EQ(card.add({.t_s = 0, .replicas = 2, .pause_s = 4}),
            "orders: a change of size pauses its partitions for 4 s");
  EXPECT_EQ(card.add({.t_s = 1, .replicas = 2, .pause_s = 4}), std::nullopt);
}

}  // namespace
}  // namespace gantry::up
