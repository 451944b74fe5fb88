#include "scaling/delay/capacity/capacity_estimate.h"

#include <gtest/gtest.h>

#include "scaling/delay/evidence/noisy_mean.h"
#include "scaling/delay/evidence/startup_timer.h"

namespace gantry::scaling {
namespace {

using Basis = Capacity::Basis;

// Feeds one kind of evidence every 15 s.
struct Estimate {
  const Capacity& after(int seconds, ThroughputEvidence evidence) {
    evidence.replicas = replicas;
    for (int i = 0; i < seconds; i += 15) estimate.update(now_s += 15, scales, evidence, bounds);
    return estimate.capacity();
  }
  const Capacity& keeps_up(int seconds, double load) {
    return after(seconds, {.load = load, .at_least = load, .worst = {}, .keeps_up = true, .can_shrink = true});
  }
  // After a scale-in.
  const Capacity& is_saturated(double rate, int seconds = 45) {
    replicas -= replicas / 4;
    return slows_down_to(rate, seconds);
  }
  const Capacity& slows_down_to(double rate, int seconds = 45) {
    return after(seconds, {.load = rate, .at_least = rate, .worst = {{rate, rate, true}}});
  }

  CapacityEstimate::Bounds bounds{};
  TimeScales scales{DelayOptions{.target_s = 60, .replica_capacity = {}, .rebalance_cost_s = {}}};
  CapacityEstimate estimate{};
  double now_s = 0;
  int32_t replicas = 100;
};

TEST(CapacityEstimate, IsOnlyALowerBoundWhileTheGroupKeepsUp) {
  Estimate one;
  one.keeps_up(600, 7);
  const Capacity capacity = one.keeps_up(600, 3);
  EXPECT_EQ(capacity.basis, Basis::unknown);
  EXPECT_EQ(capacity.rate, std::nullopt);
  EXPECT_EQ(capacity.best.at_least, 7);
}

TEST(CapacityEstimate, TakesTheLowestBound) {
  EXPECT_EQ((Estimate{{.configured = 10, .reported = 40}}.keeps_up(60, 3).basis), Basis::configured);
  Estimate one{{.configured = 10, .reported = 8}};
  EXPECT_EQ(one.keeps_up(60, 3).basis, Basis::reported);
  EXPECT_EQ(one.is_saturated(5).basis, Basis::measured);
  EXPECT_EQ(one.estimate.capacity().rate, 5);
}

TEST(CapacityEstimate, NoReportCountsBelowTheThroughputThatIsSeen) {
  EXPECT_EQ(Estimate{{.reported = 0.01}}.keeps_up(60, 6).rate, 6);
}

TEST(CapacityEstimate, RecoversToTheConfiguredCapacityAndNoFurther) {
  Estimate one{{.configured = 10}};
  one.is_saturated(2);
  const Capacity recovering = one.keeps_up(180, 2);
  EXPECT_EQ(recovering.basis, Basis::recovering);
  EXPECT_NEAR(recovering.rate.value(), 4, 0.01);
  EXPECT_EQ(one.keeps_up(3'600, 8).rate, 10);
}

TEST(CapacityEstimate, RecoversMoreSlowlyAfterAFailedRecovery) {
  Estimate one{{.configured = 10}};
  one.is_saturated(2);
  one.keeps_up(300, 2);
  one.is_saturated(2);
  EXPECT_NEAR(one.keeps_up(720, 2).rate.value(), 4, 0.01);
}

TEST(CapacityEstimate, ARecoveryAlsoFailsIfTheLimitHasJustPassedTheBestThroughput) {
  Estimate one{{.configured = 10}};
  one.is_saturated(4);
  ASSERT_EQ(one.keeps_up(600, 8).basis, Basis::configured);
  one.is_saturated(4);
  EXPECT_NEAR(one.keeps_up(720, 4).rate.value(), 8, 0.01);
}

TEST(CapacityEstimate, OneReadingAtMostHalvesIt) {
  Estimate one;
  one.keeps_up(600, 8);
  EXPECT_EQ(one.is_saturated(1, 15).rate, 4);
  EXPECT_EQ(one.is_saturated(1, 15).rate, 2);
  EXPECT_EQ(one.is_saturated(1, 30).rate, 1);
}

TEST(CapacityEstimate, RepeatsNoTrialIfReplicasStartTooSlowlyToCorrectIt) {
  Estimate slow, pausing, quick;
  slow.scales.startup = pausing.scales.pause = 90;
  for (Estimate* one : {&slow, &pausing, &quick}) {
    one->keeps_up(600, 8);
    one->is_saturated(10);
  }
  EXPECT_EQ(slow.keeps_up(7'200, 8).rate, 10);
  EXPECT_EQ(pausing.keeps_up(7'200, 8).rate, 10);
  EXPECT_GT(quick.keeps_up(7'200, 8).rate, 20);
  EXPECT_GT(slow.keeps_up(7 * 86'400, 8).rate, 20) << "once a week";
}

TEST(CapacityEstimate, ASlowdownAtTheSameSizeLeavesNoLimit) {
  Estimate one;
  one.scales.startup = 90;
  one.keeps_up(600, 8);
  for (int slowdown = 0; slowdown < 5; ++slowdown) {
    EXPECT_EQ(one.slows_down_to(2).rate, 2);
    const Capacity capacity = one.keeps_up(900, 4);
    EXPECT_EQ(capacity.basis, Basis::unknown) << slowdown;
    EXPECT_EQ(capacity.best.at_least, 8);
  }
}

TEST(CapacityEstimate, ASlowdownThatOutlastsTheReturnIsALimit) {
  Estimate one;
  one.keeps_up(600, 8);
  one.slows_down_to(4);
  ASSERT_EQ(one.keeps_up(600, 3).basis, Basis::unknown);
  one.is_saturated(4);
  EXPECT_NEAR(one.keeps_up(360, 3).rate.value(), 4 * std::sqrt(2), 0.01) << "it recovers four times more slowly";
  EXPECT_TRUE(one.keeps_up(7'200, 3).is_known());
}

TEST(CapacityEstimate, ASlowdownDoesNotEndALimitThatATrialHasShown) {
  Estimate one;
  one.scales.startup = 90;
  one.keeps_up(600, 8);
  one.is_saturated(10);
  one.keeps_up(3'600, 8);
  one.slows_down_to(2);
  EXPECT_EQ(one.keeps_up(7'200, 8).rate, 10);
}

TEST(CapacityEstimate, AProvenRateIsNoLimitAfterAPauseAndOtherwiseEnds) {
  constexpr int kDay = 86'400;
  const struct {
    double recent;
    bool has_shrunk;
    int lasts_s;
  } cases[] = {{5, false, 0}, {8, false, kDay}, {5, true, 7 * kDay}};
  for (const auto& backlog : cases) {
    Estimate one;
    one.scales.pause = 90;
    one.keeps_up(600, 8);
    one.replicas -= backlog.has_shrunk ? 25 : 0;
    EXPECT_EQ(one.after(15, {.is_fragile = true, .outgrown = 8, .recent = backlog.recent}).rate, 8);
    const ThroughputEvidence calm{.load = 4, .keeps_up = true, .can_shrink = true, .is_fragile = true};
    EXPECT_EQ(one.after(backlog.lasts_s - 15, calm).rate, 8);
    EXPECT_GT(one.after(600, calm).rate.value_or(HUGE_VAL), 8) << backlog.lasts_s;
  }
}

TEST(CapacityEstimate, FailedRecoveriesAreForgottenAfterADay) {
  Estimate one{{.configured = 10}};
  for (int failure = 0; failure < 4; ++failure) {
    one.is_saturated(2);
    one.keeps_up(300, 2);
  }
  one.keeps_up(86'400, 2);
  one.is_saturated(2);
  EXPECT_NEAR(one.keeps_up(180, 2).rate.value(), 4, 0.01);
}

TEST(CapacityEstimate, TriesAThirdTimeOnlyWithAnotherLoadOrOtherPods) {
  for (const auto& [rate, is_replacing, tries] :
       {std::tuple{0.0, false, false}, {50.0, false, true}, {0.0, true, true}}) {
    Estimate one;
    for (int trial = 0; trial < 2; ++trial) {
      one.keeps_up(3'600, 8);
      one.is_saturated(10);
    }
    const ThroughputEvidence calm{
        .load = 8, .arrival_rate = rate, .keeps_up = true, .can_shrink = true, .is_replacing = is_replacing};
    EXPECT_EQ(one.after(7'200, calm).rate > 10, tries);
  }
}

TEST(CapacityEstimate, ExploresAboveTheBestThroughputUntilTheGroupFallsBehind) {
  Estimate one;
  one.is_saturated(10);
  const Capacity exploring = one.keeps_up(3'600, 8);
  EXPECT_EQ(exploring.basis, Basis::exploring);
  EXPECT_DOUBLE_EQ(exploring.rate.value(), 2.6 * 8);
  const Capacity behind = one.after(15, {.worst = {}, .falls_behind = true});
  EXPECT_EQ(behind.basis, Basis::measured);
  EXPECT_EQ(behind.rate, 10);
}

TEST(CapacityEstimate, RemembersAConnectionPoolThatTheReportsHide) {
  Estimate one{{.reported = 50}};
  one.keeps_up(600, 4);
  one.is_saturated(10);
  EXPECT_LT(one.keeps_up(120, 8).rate.value(), 12);
}

TEST(CapacityEstimate, FollowsTheReportsOutOfASlowdown) {
  Estimate one{{.reported = 3}};
  one.is_saturated(3);
  one.keeps_up(120, 2);
  one.bounds.reported = 10;
  EXPECT_EQ(one.keeps_up(15, 2).rate, 10);
}

TEST(NoisyMean, SmoothsChanceAndFollowsAChange) {
  NoisyMean mean;
  for (int i = 0; i < 20; ++i) mean.add(i % 2 == 0 ? 0.8 : 1.2, 50, 15);
  EXPECT_NEAR(mean.value(), 1, 0.05);
  mean.add(3, 50, 15);
  EXPECT_EQ(mean.value(), 3);
}

TEST(StartupTimer, MeasuresFromTheRequestUntilAllReplicasWork) {
  StartupTimer timer;
  timer.update(0, 4, 2);
  timer.update(10, 4, 4);
  EXPECT_EQ(timer.seconds(), std::nullopt) << "that scale-out began before the first reading";
  for (int t = 20; t <= 250; t += 10) timer.update(t, 8, t < 100 ? 4 : 6);
  timer.update(260, 8, 8);
  EXPECT_EQ(timer.seconds(), 245);
  timer.update(7.5 * 86'400, 8, 8);
  EXPECT_EQ(timer.seconds(), 245) << "a weekly peak needs it";
  timer.update(8.5 * 86'400, 8, 8);
  EXPECT_EQ(timer.seconds(), std::nullopt);
}

TEST(StartupTimer, IgnoresAScaleOutThatIsWithdrawnOrNeverGranted) {
  StartupTimer withdrawn, blocked;
  for (int t = 0; t <= 2'000; t += 10) {
    withdrawn.update(t, t == 10 ? 8 : 4, 4);
    blocked.update(t, t == 0 ? 4 : 8, t < 2'000 ? 4 : 8);
  }
  EXPECT_EQ(withdrawn.seconds(), std::nullopt);
  EXPECT_EQ(blocked.seconds(), std::nullopt);
}

}  // namespace
}  // namespace gantry::scaling
