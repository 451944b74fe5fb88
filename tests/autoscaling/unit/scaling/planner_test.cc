#include "scaling/delay/size/planner.h"

#include <gmock/gmock.h>

#include <functional>

#include "scaling/delay/size/plan_text.h"
#include "scaling/delay/size/scale_in_window.h"

namespace gantry::scaling {
namespace {

ArrivalLog log_of(int seconds, const std::function<double(int)>& rate_at) {
  ArrivalLog log;
  log.restart(0, 0, 60);
  double total = 0;
  for (int t = 0; t < seconds; ++t) {
    total += rate_at(t);
    if (t % 15 == 14) log.add(t + 1, total);
  }
  return log;
}

// The group of the manual's example: 24 queues, and replicas that handle 10 messages a second.
Situation example_group(int32_t replicas, double backlog) {
  Situation at{.backlog = backlog, .target_s = 60, .startup_s = 20, .pause_s = 3, .scale_in_pause_s = 3};
  at.hpa.window_s = 60;
  at.grown_ago_s = 3'600;
  at.replicas = at.working = replicas;
  at.may_lag = true;
  at.throughput.push_back(0);
  for (int size = 1; size <= 24; ++size) {
    const int busiest_queues = (24 + size - 1) / size;
    at.throughput.push_back(10.0 * 24 / busiest_queues);
  }
  return at;
}

std::vector<std::string> lines_for(const ArrivalLog& log, const Situation& at) {
  return plan_lines(plan_size(log, at), at, log);
}

TEST(ArrivalLog, SpreadsUnevenReadingsOverItsStepsAndForgetsTheOldest) {
  ArrivalLog log;
  log.restart(100, 7, 60);
  for (const double at_s : {103, 141, 141, 152}) log.add(at_s, 7 + 2 * (at_s - 100));
  EXPECT_DOUBLE_EQ(log.length_s(), 52);
  for (const double last_s : {1, 20, 52, 500}) EXPECT_DOUBLE_EQ(log.rate(last_s), 2) << last_s;
  log.add(10'000, 7 + 2 * 9'900);
  EXPECT_DOUBLE_EQ(log.length_s(), 299 * 15);
}

TEST(ArrivalLog, CountsEachBacklogThatWaitsTooLongOnce) {
  const ArrivalLog log = log_of(1'200, [](int t) { return t % 300 < 60 ? 30 : 0; });
  EXPECT_EQ(log.count_misses(10, 60, 1'200), 4) << "60 s x 20/s wait for 120 s";
  EXPECT_EQ(log.count_misses(10, 121, 1'200), 0);
  EXPECT_EQ(log.count_misses(10, 60, 400), 1);
  EXPECT_EQ(log.count_misses(10, 60, 100, 601), 1) << "the first backlog counts too";
  EXPECT_DOUBLE_EQ(log.largest_burst(2).amount, 900);
}

TEST(Planner, GrowsAsInTheManual) {
  const ArrivalLog log = log_of(1'800, [](int) { return 50; });
  EXPECT_EQ(plan_size(log, example_group(4, 700)).replicas, 4);
  EXPECT_THAT(
      lines_for(log, example_group(4, 850)),
      testing::ElementsAre("with 4 replicas (40/s): at the present rate, 2,600 messages are due within 62 s, and "
                           "only 2,480 would be handled",
                           testing::StartsWith("with 5 replicas (48/s)"), "growing to 6 replicas (60/s)"));
}

TEST(Planner, ShrinksAsInTheManual) {
  const auto falling_at = [](int at_s) { return log_of(1'800, [=](int t) { return t < at_s ? 58 : 28; }); };
  EXPECT_EQ(plan_size(falling_at(1'770), example_group(6, 0)).replicas, 6);
  EXPECT_THAT(
      lines_for(falling_at(1'680), example_group(6, 0)),
      testing::ElementsAre(testing::StartsWith("with 2 replicas (20/s)"),
                           "shrinking to 3 replicas (30/s), which would have been enough for 20 s of start-up + "
                           "66 s x 6 / 3 = 152 s, towards which the window of 60 s counts"));
}

TEST(Planner, KeepsOneSizeAsInTheManual) {
  const ArrivalLog log = log_of(4'800, [](int t) { return t % 240 < 30 ? 130 : 5; });
  EXPECT_THAT(
      lines_for(log, example_group(5, 0)),
      testing::ElementsAre("the last 75 min had 18 bursts, which need 5 replicas; these are idle for 145 s for each "
                           "burst, and following the bursts pays only beyond 361 s",
                           "keeping 5 replicas (48/s)"));
  EXPECT_EQ(plan_size(log, example_group(24, 0)).replicas, 5);
  EXPECT_EQ(plan_size(log, example_group(1, 0)).replicas, 5);
}

TEST(Planner, AScaleInWaitsUntilItHasPaidSinceTheLastScaleOut) {
  const ArrivalLog log = log_of(1'800, [](int) { return 28; });
  Situation at = example_group(6, 0);
  at.grown_ago_s = 30;
  const Plan plan = plan_size(log, at);
  EXPECT_EQ(plan.replicas, 6);
  EXPECT_EQ(plan.smaller->of, Shortfall::Of::payback);
}

TEST(Planner, AnEndedBatchIsNoArrivalRate) {
  Situation at = example_group(1, 20'000);
  at.target_s = 300;
  const ArrivalLog log = log_of(1'800, [](int t) { return t == 1'760 ? 20'000 : 8; });
  EXPECT_EQ(plan_size(log, at).replicas, 12) << "20,000 in 200 s need 100/s";
}

TEST(Planner, KeepsAReserveOnlyWhereHelpIsSlowAndCanBeInTime) {
  const auto size_after = [](double batch, double poll_s) {
    Situation at = example_group(24, 0);
    at.poll_s = poll_s;
    return plan_size(log_of(3'000, [=](int t) { return t == 600 ? batch : 2; }), at).replicas;
  };
  EXPECT_EQ(size_after(2'000, 0), 1);
  EXPECT_EQ(size_after(2'000, 50), 3) << "a rebalance would wait for the members' polls";
  EXPECT_EQ(size_after(200'000, 50), 1) << "a backfill is late at any size";
}

TEST(Planner, SlowPollersFirstRecordTwentyMinutes) {
  Situation at = example_group(8, 0);
  at.poll_s = 100;
  at.first_replicas = 4;
  const auto quiet = [](int) { return 2; };
  EXPECT_EQ(plan_size(log_of(600, quiet), at).replicas, 4);
  EXPECT_EQ(plan_size(log_of(1'200, quiet), at).replicas, 1);
}

TEST(ScaleInWindow, OnlyAPlannedScaleInEndsAHoldEarlyAndOnlyThatOfAPlannedSize) {
  using enum ScaleInWindow::Kind;
  const struct {
    ScaleInWindow::Kind first, second;
    bool is_held;
  } cases[] = {{planned, planned, false},
               {planned, unplanned, true},
               {unplanned, planned, true},
               {unplanned, passing, true},
               {passing, unplanned, false}};
  for (const auto& one : cases) {
    ScaleInWindow window;
    constexpr HpaTiming kHpa{.window_s = 60};
    EXPECT_FALSE(window.add({0, 8, one.first}, 8, kHpa));
    EXPECT_EQ(window.add({240, 4, one.second}, 8, kHpa).has_value(), one.is_held);
    EXPECT_FALSE(window.add({241, 4, one.second}, 8, kHpa));
  }
}

TEST(ScaleInWindow, HoldsNothingBesideTheDefaultWindowAndLessInADemo) {
  ScaleInWindow usual, demo;
  usual.hold(0, 8);
  demo.hold(0, 8);
  EXPECT_FALSE(usual.add({0, 4}, 8, {.window_s = 300}));
  EXPECT_EQ(demo.add({10, 4}, 8, {.window_s = 10, .period_s = 2})->left_s, 20);
}

}  // namespace
}  // namespace gantry::scaling
