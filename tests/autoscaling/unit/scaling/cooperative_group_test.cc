// The cooperative Kafka groups of bench/autoscaling/kafka_consumers, for the closed loop.
#include <gtest/gtest.h>

#include "drawn_families.h"

namespace gantry::scaling::loop {
namespace {

// The load rises from `low` to `high` at `rise_s`, for six minutes.
Scenario cooperative_rise(double capacity, double low, double high, int rise_s) {
  return {.capacity = capacity,
          .duration = rise_s + 480,
          .startup = 5,
          .rate = [=](int t) { return t >= rise_s && t < rise_s + 360 ? high : low; },
          .in_turns = true,
          .knows_workload = true,
          .co_partitioned = false};
}

Scenario streams_surge(double capacity, int rise_s) {
  Scenario scenario = cooperative_rise(capacity, capacity / 2, 2.5 * capacity, rise_s);
  scenario.queues = 6;
  scenario.initial = 1;
  scenario.commit = 30;
  scenario.cooperative_poll = 1'000;
  return scenario;
}

Scenario sticky_rise(int rise_s) {
  Scenario scenario = cooperative_rise(5, 9.6, 24, rise_s);
  scenario.queues = 12;
  scenario.initial = 3;
  scenario.commit = 1;
  scenario.commit_after = scenario.cooperative_poll = 500;
  return scenario;
}

// Each case ran once with Kafka 4.3.1. The model must agree on whether the step came in time. A step to 6
// after 10 s is left out: it was just in time, and the model has about 4 % late.
TEST(CooperativeModel, AgreesWithRealRunsOfOneScriptedStep) {
  constexpr int kRise = 120;
  const Scenario streams = streams_surge(10, kRise), sticky = sticky_rise(kRise);
  const struct {
    const Scenario& scenario;
    int after_s, size;
    double real_late_share;
  } steps[] = {{streams, 3, 6, 0},     {streams, 10, 3, 0.09}, {streams, 18, 4, 0.58},
               {streams, 18, 6, 0.18}, {streams, 30, 6, 0.78}, {sticky, 10, 6, 0},
               {sticky, 20, 12, 0},    {sticky, 40, 6, 0.1},   {sticky, 90, 12, 0.35}};
  for (const auto& step : steps) {
    Scenario scenario = step.scenario;
    scenario.script = [&](int t) { return t < kRise + step.after_s ? scenario.initial : step.size; };
    double late_share = 0;
    for (unsigned seed = 1; seed <= 20; ++seed) late_share += Loop(scenario, Policy::fixed, seed).run().late_share / 20;
    EXPECT_EQ(late_share > 0.05, step.real_late_share > 0.05) << step.after_s << " s, " << late_share;
  }
}

TEST(CooperativeGroup, GrowsBeforeItsRebalancesTimeOut) {
  Tally fast, slow, sticky;
  const auto [first, last] = chosen_seeds(1, 30);
  for (unsigned seed = first; seed <= last; ++seed) {
    const int rise_s = 120 + static_cast<int>(seed % 30);
    const auto add = [seed](Tally& tally, const Scenario& one) { tally.add(seed, one, Comparison(one, seed)); };
    add(fast, streams_surge(10, rise_s));
    add(slow, streams_surge(4, rise_s));
    add(sticky, sticky_rise(rise_s));
  }
  for (const Tally* tally : {&fast, &slow, &sticky}) {
    fmt::print("{}\n", tally->text());
    EXPECT_LE(tally->mean(tally->late), 0.05);
    EXPECT_LE(tally->late, tally->threshold_late / 2);
    EXPECT_LE(tally->cost(), 1.4);
  }
}

TEST(CooperativeGroup, FastMembersGrowOnlyForTheirFirstBatch) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    Random random(seed);
    Scenario scenario = streams_surge(1'000, 0);
    scenario.queues = 24;
    scenario.duration = 2 * kHour;
    scenario.rate = [rate = random.one_of({0.0, 2.0})](int) { return rate; };
    scenario.batch = [size = random.one_of({100, 500, 3'000}), period = 100 + random.below(500)](int t) {
      return t % period == period - 1 ? size : 0;
    };
    const Result result = Loop(scenario, Policy::learned, seed).run();
    EXPECT_LE(result.peak, 6) << seed;
    EXPECT_LE(result.last, 2) << seed;  // Batches that always just miss a commit look like a backlog.
  }
}

TEST(CooperativeGroup, DoesNotGrowEarlyIfItsPollsAreShort) {
  Scenario scenario = streams_surge(200, 300);
  scenario.rate = [](int t) { return t < 300 ? 80 : 160; };
  EXPECT_EQ(Loop(scenario, Policy::learned, 1).run().peak, 1);
}

TEST(CooperativeGroup, FastMembersStaySmallInASmoothRiseAndALargeBatch) {
  for (int seed = 1; seed <= 10; ++seed) {
    Scenario scenario = streams_application(1e-4);
    scenario.duration = 420;
    scenario.rate = even_rise(20, 1'100, 120 + 7 * seed, 540);
    EXPECT_EQ(Loop(scenario, Policy::learned, seed).run().peak, 1) << seed;
    scenario.rate = [](int) { return 20; };
    scenario.batch = [seed](int t) { return t == 120 + 7 * seed ? 5'000 : 0; };
    EXPECT_EQ(Loop(scenario, Policy::learned, seed).run().peak, 1) << seed;
  }
}

// With some seeds, a commit happens to show the members' speed in time.
int most_of(const Scenario& scenario, int Result::* value) {
  int most = 0;
  for (unsigned seed = 1; seed <= 6; ++seed) most = std::max(most, Loop(scenario, Policy::learned, seed).run().*value);
  return most;
}

TEST(CooperativeGroup, TakesNoSecondBlindStepWhileItKeepsUp) {
  Scenario scenario = streams_application(1e-4);
  scenario.duration = 600;
  scenario.rate = [](int t) { return (t < 180 ? 4 : 9) + (t < 360 ? 0 : 90); };
  EXPECT_EQ(most_of(scenario, &Result::scale_outs), 1);
}

// A reading that sees only the first seconds of a surge takes too small a step. Members commit in its rebalance.
TEST(CooperativeGroup, TheCommitOfABlindStepDoesNotShowThatItWasEnough) {
  FlowEstimator estimator({.target_s = 60});
  const auto need_at = [&](int t, double produced, double lag, int members) {
    const Flow flow = estimator.update({.at_ms = int64_t{t} * 1'000,
                                        .partitions = std::vector<PartitionOffsets>(6, {produced, lag}),
                                        .members = members,
                                        .cooperative_poll_records = 1'000});
    return flow.single_step ? flow.single_step->need : SingleStep::Need::none;
  };
  for (int t = 0; t <= 300; t += 15) ASSERT_EQ(need_at(t, t, 0, 1), SingleStep::Need::none);
  ASSERT_EQ(need_at(315, 330, 15, 1), SingleStep::Need::arrivals_rose);
  EXPECT_EQ(need_at(330, 430, 70, 3), SingleStep::Need::arrivals_rose);
}

TEST(CooperativeGroup, MayTakeAnotherBlindStepAfterADayAtTheLargerSize) {
  for (const int hours : {2, 25}) {
    FlowEstimator estimator({.target_s = 60});
    int t = 0;
    double produced = 0;
    const auto need_after = [&](int seconds, double rate, bool commits, int members) {
      Flow flow;
      for (const int end = t + seconds; t < end; t += 15) {
        produced += 15 * rate;
        flow = estimator.update({.at_ms = int64_t{t} * 1'000,
                                 .partitions = std::vector<PartitionOffsets>(6, {produced, commits ? 0 : 15 * rate}),
                                 .members = members,
                                 .cooperative_poll_records = 1'000});
      }
      return flow.single_step.value().need;
    };
    need_after(300, 1, true, 1);
    ASSERT_EQ(need_after(15, 2, false, 1), SingleStep::Need::arrivals_rose);
    need_after(hours * kHour, 2, true, 2);
    EXPECT_EQ(need_after(15, 8, false, 2) == SingleStep::Need::arrivals_rose, hours > 24) << hours;
  }
}

TEST(CooperativeGroup, AProvenRateSurvivesTheScalerButNotThePods) {
  Scenario scenario = streams_application(1e-4);
  scenario.duration = 1'500;
  scenario.rate = [](int t) { return t < 300 || t >= 1'200 ? 100 : 3; };
  scenario.restart_at = 600;
  EXPECT_EQ(most_of(scenario, &Result::peak), 1);
  EXPECT_LE(most_of(scenario, &Result::records), 3);
  scenario.deploy_at = 800;
  EXPECT_GT(most_of(scenario, &Result::peak), 1);
  scenario.deploy_at = -1;
  scenario.keeps_records = false;
  EXPECT_GT(most_of(scenario, &Result::peak), 1);
}

TEST(CooperativeGroup, AProvenRateEndsUnlessItIsConfirmed) {
  for (const double days : {7, 9}) {
    FlowEstimator estimator({.target_s = 60});
    estimator.proven().restore({{500}, -days * 86'400});
    for (int t = 0; t <= 60; t += 15)
      estimator.update(
          {.at_ms = int64_t{t} * 1'000, .partitions = {{2.0 * t}}, .members = 1, .cooperative_poll_records = 500});
    EXPECT_EQ(estimator.proven().proof().rate.at_least, days == 7 ? 500 : 2);
  }
}

}  // namespace
}  // namespace gantry::scaling::loop
