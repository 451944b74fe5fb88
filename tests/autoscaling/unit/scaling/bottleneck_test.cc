#include "scaling/delay/guard/bottleneck.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace gantry::scaling {
namespace {

constexpr int kAnySize = 0;

// Four replicas have kept up with 400 messages a second.
struct WatchedGroup {
  WatchedGroup() { run(180, 4, 400, false); }

  // Returns the most replicas that are allowed afterwards.
  int run(int seconds, int replicas, double rate, bool is_busy = true) {
    for (int t = 15; t <= seconds; t += 15) {
      BottleneckDetector::Reading reading{now_s += 15, replicas, is_busy, is_busy && now_s > 300, 400};
      if (t >= 30 || replicas == last_replicas) reading.measured = {rate, rate, t >= 60, had_work};
      if (t >= 75 || replicas == last_replicas) reading.handling_s = handling_s;
      reading.is_strained = is_strained;
      found = detector.update(reading);
    }
    last_replicas = replicas;
    return found ? found->replicas_max : kAnySize;
  }

  // A database slows down to 250 a second, and the HPA returns to the useful size after its window.
  void reach_limit() {
    EXPECT_EQ(run(45, 4, 250), 7) << "enough for the arrivals, if each replica is slow by itself";
    EXPECT_EQ(run(300, 7, 250), 4);
    EXPECT_EQ(run(90, 4, 250), 4);
  }

  BottleneckDetector detector{600};
  std::optional<Bottleneck> found;
  double now_s = 0;
  int last_replicas = 0;
  bool had_work = true;
  bool is_strained = false;
  double handling_s = 0;
};

TEST(Bottleneck, AGroupThatOnlyHasMoreArrivalsGrowsAtOnce) {
  WatchedGroup group;
  EXPECT_EQ(group.run(60, 4, 450), kAnySize);
  EXPECT_EQ(group.run(60, 16, 1'800), kAnySize);
}

TEST(Bottleneck, ReturnsToTheUsefulSizeAndProbesAgain) {
  WatchedGroup group;
  group.reach_limit();
  EXPECT_EQ(group.found->tried->replicas, 7);
  EXPECT_EQ(group.run(495, 4, 250), 4);
  EXPECT_EQ(group.run(60, 4, 250), 6) << "the probe";
  EXPECT_EQ(group.run(300, 6, 255), 4);
  EXPECT_EQ(group.run(630, 4, 250), 6);
  EXPECT_EQ(group.run(60, 6, 375), 12) << "this one paid";
  EXPECT_FALSE(group.found->tried);
}

TEST(Bottleneck, TheLimitFollowsTheThroughputOfADatabaseThatRecovers) {
  WatchedGroup group;
  group.reach_limit();
  EXPECT_EQ(group.run(90, 4, 480), 5);
  EXPECT_EQ(group.run(90, 5, 600), 6);
  EXPECT_EQ(group.run(90, 6, 600), 6);
}

TEST(Bottleneck, ALateGroupProbesOnceItsThroughputIsWellAboveTheLimit) {
  WatchedGroup group;
  group.reach_limit();
  group.run(90, 4, 250);
  EXPECT_EQ(group.run(90, 4, 280), 4);
  EXPECT_EQ(group.run(90, 4, 330), 6);
  EXPECT_EQ(group.run(300, 6, 330), 4);
  EXPECT_EQ(group.run(300, 4, 330), 4) << "that is the limit now";
}

TEST(Bottleneck, NewPodsPutALimitToANewTest) {
  for (const auto& [rate, allowed] : {std::pair{250, 4}, {440, 14}}) {
    WatchedGroup group;
    group.reach_limit();
    group.detector.update({.at_s = group.now_s, .replicas = 4, .is_busy = true, .has_new_pods = true});
    EXPECT_EQ(group.run(45, 4, 250), 7);
    EXPECT_EQ(group.run(90, 7, rate), allowed);
  }
}

TEST(Bottleneck, ALargeScaleOutThatPaysInPartKeepsThatPart) {
  WatchedGroup group;
  EXPECT_EQ(group.run(90, 4, 400), kAnySize);
  EXPECT_EQ(group.run(60, 24, 600), 7);
}

TEST(Bottleneck, SlowerConsumersAreNoBottleneck) {
  WatchedGroup group;
  EXPECT_EQ(group.run(45, 4, 200), 8);
  EXPECT_EQ(group.run(30, 8, 400), 16);
  EXPECT_EQ(group.run(300, 16, 800), 32);
  EXPECT_FALSE(group.found->tried);
}

TEST(Bottleneck, AStepFromASlightBacklogGetsAVerdictToo) {
  for (const auto& [rate, has_limit] : {std::pair{360, true}, {700, false}}) {
    WatchedGroup group;
    group.is_strained = true;
    group.run(45, 4, 360, false);
    group.run(45, 8, rate);
    EXPECT_EQ(group.detector.state().has_limit(), has_limit) << rate;
  }
}

TEST(Bottleneck, ColdPodsDelayTheNextStepOnlyUntilTheyAreWarm) {
  WatchedGroup group;
  group.run(45, 4, 200);
  EXPECT_EQ(group.run(45, 8, 220), 4);
  EXPECT_EQ(group.run(60, 8, 390), 16);
}

TEST(Bottleneck, AWrongLimitIsUndoneWhenTheReturnCostsThroughput) {
  WatchedGroup group;
  group.run(45, 4, 300);
  EXPECT_EQ(group.run(300, 8, 300), 4) << "the handlers became slower still during the scale-out";
  EXPECT_GT(group.run(60, 4, 150), 8);
  EXPECT_FALSE(group.detector.state().suggested);
}

TEST(Bottleneck, ConsumersThatHaveStoppedProveNoLimit) {
  WatchedGroup group;
  for (int replicas : {4, 8, 16}) EXPECT_FALSE(group.detector.update({group.now_s += 60, replicas, true, true, 400}));
}

TEST(Bottleneck, EndsWhenTheGroupHasKeptUpForMinutes) {
  WatchedGroup group;
  group.reach_limit();
  EXPECT_NE(group.run(120, 4, 400, false), kAnySize);
  EXPECT_EQ(group.run(240, 4, 400, false), kAnySize);
}

TEST(Bottleneck, ANewScalerThatFindsTheGroupLateGrowsItStepByStep) {
  BottleneckDetector detector(600);
  EXPECT_EQ(detector.update({0, 3, true, std::nullopt})->replicas_max, 6);
  EXPECT_EQ(detector.update({30, 3, true, true, 400, {{300, 300}}})->replicas_max, 6);
  BottleneckDetector on_time(600);
  on_time.update({0, 3, false, std::nullopt});
  EXPECT_FALSE(on_time.update({30, 3, false, false, 400}));
}

TEST(Bottleneck, ReplicasThatLackedWorkAreNotSlow) {
  WatchedGroup group;
  group.had_work = false;
  EXPECT_EQ(group.run(30, 4, 150), kAnySize);
}

TEST(Bottleneck, WarmPodsThatKeepTheirSpeedShareNoLimit) {
  for (const auto& [handling_s, has_limit] : {std::pair{2.0, false}, {4.0, true}}) {
    WatchedGroup group;
    group.handling_s = 2;
    group.run(45, 4, 200);
    group.handling_s = handling_s;
    group.run(90, 8, 220);
    EXPECT_EQ(group.detector.state().has_limit(), has_limit);
  }
}

TEST(Bottleneck, NewPodsAreNotComparedWithThoseThatTheyReplaced) {
  WatchedGroup group;
  group.run(45, 4, 400);
  group.detector.update({.at_s = group.now_s, .replicas = 4, .is_busy = true, .is_replacing = true});
  EXPECT_GT(group.run(90, 8, 400), 8);
}

TEST(Bottleneck, SuggestsTheMaximumOfTheHealthyDependencyForADay) {
  WatchedGroup group;
  group.reach_limit();
  group.run(90, 4, 400);
  group.run(3'600, 4, 400, false);
  EXPECT_EQ(group.detector.state().suggested.value().replicas, 5);
  group.run(86'400, 4, 400, false);
  EXPECT_FALSE(group.detector.state().suggested);
}

TEST(Bottleneck, AGroupThatGrewWithoutAVerdictMustHaveGainedEnough) {
  EXPECT_EQ(WatchedGroup().run(210, 16, 500), 6);
  EXPECT_GT(WatchedGroup().run(210, 16, 700), 16);
}

TEST(Bottleneck, AGroupThatGrewWithoutAVerdictStillReturns) {
  WatchedGroup group;
  EXPECT_GT(group.run(90, 16, 300), 16);
  EXPECT_EQ(group.run(120, 16, 300), 4);
}

}  // namespace
}  // namespace gantry::scaling
