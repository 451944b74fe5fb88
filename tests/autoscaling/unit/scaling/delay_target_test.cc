#include "scaling/delay/delay_target.h"

#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <cmath>

#include "loop_scenario.h"

namespace gantry::scaling {
namespace {

using testing::HasSubstr;

constexpr double kThreshold = 1'000;

// A group with evenly loaded partitions, read by one scaler.
struct Group {
  explicit Group(DelayOptions given) : target(given) {}

  // Returns the replicas that the HPA would derive, or -1 for an unknown value.
  int read(int at_s, double produced, double lag, std::optional<int32_t> replicas) {
    FlowSample sample{int64_t{at_s} * 1'000, {}, replicas, partitions == 1};
    sample.partitions.assign(partitions, {produced / partitions, lag / partitions});
    sample.partitions.front().lag += hot_lag;
    sample.workload = workload;
    sample.hpa.window_s = window_s;
    sample.awaits_workload = awaits_workload;
    sample.hosts = hosts;
    sample.warming_up = warming_up;
    sample.is_rebalancing = is_rebalancing;
    sample.is_serial = is_serial;
    sample.pause_s = pause_s;
    sample.scale_in_pause_s = scale_in_pause_s;
    sample.incomplete = incomplete;
    sample.busy_share = busy_share;
    sample.busy_share_may_overcount = may_overcount;
    sample.reports = reports;
    for (MemberReport& report : sample.reports) report.at_ms = sample.at_ms;
    reading = {.metrics = {{"lag", lag + hot_lag}}, .active = lag > 0};
    flow = target.apply(sample, kThreshold, 0, reading);
    return static_cast<int>(std::ceil(reading.metrics.front().value.value_or(-kThreshold) / kThreshold));
  }

  // The rate and the lag have been the same for two minutes.
  int at_rate(double rate, double lag, std::optional<int32_t> replicas) {
    for (int t = 0; t < 120; t += 15) read(t, t * rate, lag, replicas);
    return read(120, 120 * rate, lag, replicas);
  }

  std::string last_line() const { return reading.metrics.front().sizing.back(); }

  std::string lines() const { return fmt::format("{}", fmt::join(reading.metrics.front().sizing, "\n")); }

  const DelayStatus& status() const { return *reading.metrics.front().delay; }

  DelayTarget target;
  std::optional<WorkloadSize> workload;
  double window_s = 300;
  bool awaits_workload = false;
  std::optional<int32_t> hosts;
  std::string warming_up;
  std::string incomplete;
  std::optional<double> busy_share;
  bool may_overcount = false;
  std::vector<MemberReport> reports;
  bool is_rebalancing = false;
  bool is_serial = false;
  std::optional<double> pause_s;
  std::optional<double> scale_in_pause_s;
  int partitions = 1;
  double hot_lag = 0;
  Flow flow;
  TriggerReading reading;
};

constexpr DelayOptions kConfigured{.target_s = 30, .replica_capacity = 100, .commit_interval_s = 0};
constexpr DelayOptions kLearning{.target_s = 30};

TEST(DelayTarget, AFirstReadingWithoutABacklogAddsNoReplicaForTheMembersOfOnePod) {
  Group group(kLearning);
  group.hosts = 1;
  group.awaits_workload = true;
  EXPECT_EQ(group.read(0, 0, 1, 3), 1);
  EXPECT_EQ(group.read(15, 75, 1, 3), 1);
  group.awaits_workload = false;
  group.workload = WorkloadSize{1};
  for (int t = 30; t <= 120; t += 15) {
    EXPECT_EQ(group.read(t, 5 * t, 1, 3), 1) << t;
    EXPECT_FALSE(group.flow.size.has_departed) << t;
  }
  Group without_kubernetes(kLearning);
  without_kubernetes.hosts = 1;
  EXPECT_EQ(without_kubernetes.read(0, 0, 1, 3), 3) << "they may be pods on their node's network";
}

TEST(DelayTarget, AHoldFollowsAnOperatorButNotTheSurgeOfARollingUpdate) {
  Group group(kLearning);
  group.incomplete = "a member has not reported";
  int at_s = 0;
  for (const auto& [size, asked] : {std::pair{12, 12}, {13, 12}, {13, 12}, {20, 20}, {21, 20}, {8, 8}}) {
    group.workload = WorkloadSize{size};
    at_s += 15;
    EXPECT_EQ(group.read(at_s, 5 * at_s, 1, size + 1), asked) << size;
    EXPECT_EQ(group.status().requested, size);
  }
}

TEST(DelayTarget, UsesTheTargetBeforeItScalesOut) {
  DelayOptions loose = kConfigured;
  loose.target_s = 300;
  EXPECT_EQ(Group(kConfigured).at_rate(1'000, 15'000, 10), 10) << "a wait of 15 s is within the target";
  EXPECT_EQ(Group(kConfigured).at_rate(1'000, 36'000, 10), 19) << "messages are late";
  EXPECT_LE(Group(loose).at_rate(1'000, 36'000, 10), 10);
  EXPECT_EQ(Group(kConfigured).at_rate(1'000, 0, 2), 11) << "the arrivals, and what piles up during the start-up";
  EXPECT_EQ(Group(kConfigured).at_rate(1'000, 0, 30), 10) << "a stated capacity needs no reserve";
  EXPECT_EQ(Group(loose).at_rate(1'000, 0, 30), 8) << "and with a long target, the group may lag";
  EXPECT_EQ(Group(kConfigured).at_rate(0, 0, 3), 0);
}

TEST(DelayTarget, ScalesInOnlyIfTheWaitingMessagesMeetTheirDeadlines) {
  EXPECT_EQ(Group(kConfigured).at_rate(1'000, 9'000, 30), 10);
  Group group(kConfigured);
  EXPECT_EQ(group.at_rate(0, 9'000, 30), 30);
  EXPECT_THAT(group.lines(), HasSubstr("with 26 replicas"));
}

TEST(DelayTarget, TriesNoSmallerSizeWhileMostPartitionsAreBehind) {
  constexpr DelayOptions kLoose{.target_s = 300};
  Group calm(kLoose), behind(kLoose);
  for (int t = 0; t < 300; t += 15) {
    calm.read(t, 6.0 * t, 0, 6);
    behind.read(t, 6.0 * t, std::min(6.0 * t, 900.0) * (t > 120 ? 1 : 0), 6);
  }
  EXPECT_EQ(calm.read(300, 1'800, 0, 6), 3);
  EXPECT_EQ(behind.read(300, 1'800, 900, 6), 6);
}

TEST(DelayTarget, RemovesNothingInItsFirstFiveMinutes) {
  for (const int window_s : {0, 60}) {
    Group group(kConfigured);
    group.window_s = window_s;
    group.workload = WorkloadSize{9};
    for (int t = 0; t <= 360; t += 6) {
      const double produced = 295.0 * t - (t == 12 ? 400 : 0);  // One reading is almost two seconds old.
      // The size is only kept until the arrival rate is known, and that starts the window again.
      EXPECT_EQ(group.read(t, produced, 0, 9), t <= 306 - window_s ? 9 : 3) << t;
    }
  }
}

TEST(DelayTarget, HoldsATrialForWhatTheWindowLacksAndKeepsAnIdleGroupsValueUntilThen) {
  Group group(kLearning);
  group.window_s = 60;
  group.workload = WorkloadSize{4};
  EXPECT_EQ(group.at_rate(0, 0, 4), 4);
  EXPECT_EQ(group.reading.active, false);
  EXPECT_THAT(group.last_line(), HasSubstr("keeping 4 replicas for 120 s more"));
  group.read(210, 0, 0, 4);
  EXPECT_EQ(group.read(300, 0, 0, 4), 0);
}

TEST(DelayTarget, AdoptsNoScaleInThatNobodyRequested) {
  Group group(kConfigured);
  int at_s = 0;
  for (const auto& [size, asked] : {std::pair{30, 30}, {29, 30}, {28, 30}, {20, 20}}) {
    group.workload = WorkloadSize{size};
    group.incomplete = "a member has not reported";
    at_s += 15;
    EXPECT_EQ(group.read(at_s, 5 * at_s, 1, size), asked) << size;
  }
}

TEST(DelayTarget, KeepsAReserveOnlyForRecordedRises) {
  Group steady(kConfigured), noisy(kConfigured);
  double produced = 0;
  int for_steady = 0, for_noisy = 0;
  for (int t = 0; t <= 3'600; t += 15) {
    for_steady = steady.read(t, 1'000.0 * t, 0, 30);
    for_noisy = noisy.read(t, produced, 0, 30);
    produced += 15 * (t / 60 % 2 == 0 ? 500 : 1'500);
  }
  EXPECT_EQ(for_steady, 10);
  EXPECT_EQ(for_noisy, 11) << "60 s x (1,500/s - 1,100/s) wait for 22 s, and with 10 replicas for 30 s";
}

TEST(DelayTarget, CountsOnlyTheLagThatCommitsCannotExplain) {
  Group group({.target_s = 60, .replica_capacity = 100, .commit_interval_s = 30});
  for (int t = 0; t < 300; t += 5) {
    group.read(t, 1'000.0 * t, 20'000 + 1'000.0 * (t % 30), 10);
    if (t >= 30) {
      EXPECT_NEAR(group.flow.backlog, 20'000, 2'501) << t;
    }
  }
}

TEST(DelayTarget, SizesForTheReplicaWithTheMostPartitions) {
  for (const auto& [rate, replicas] : {std::pair{410, 6}, {610, 12}, {5'000, 12}}) {
    Group group(kConfigured);
    group.partitions = 12;
    EXPECT_EQ(group.at_rate(rate, 0, 1), replicas);
  }
}

TEST(DelayTarget, WithoutHistoryKeepsItsSizeUnlessTheBacklogNeedsMore) {
  EXPECT_EQ(Group(kConfigured).read(0, 9'000, 9'000, 6), 6);
  EXPECT_EQ(Group(kConfigured).read(0, 27'000, 27'000, 6), 9);
  EXPECT_EQ(Group(kConfigured).read(0, 9'000, 9'000, 0), 9) << "an empty group starts by the threshold";
  Group rarely_read(kLearning);
  for (const int t : {0, 600}) EXPECT_EQ(rarely_read.read(t, 9'000, 9'000, 6), 6);
  EXPECT_EQ(rarely_read.read(1'200, 9'000, 9'000, 6), 9) << "its rates will never be known";
  EXPECT_EQ(Group(kConfigured).read(0, 9'000, 0, std::nullopt), -1);
  Group group(kConfigured);
  EXPECT_EQ(group.read(0, 9'000, 0, 6), 6);
  EXPECT_EQ(group.reading.active, true);
  EXPECT_EQ(group.read(600, 9'001, 0, 6), 6) << "after a gap";
  EXPECT_EQ(group.read(630, 10, 0, 6), 6) << "after the topic was created again";
}

TEST(DelayTarget, TwoScalersAgreeOnAlternateReadings) {
  std::array scalers = {Group(kLearning), Group(kLearning)};
  for (int i = 0; i < 8; ++i) scalers.at(i % 2).read(15 * i, 500.0 * 15 * i, 300.0 * 15 * i, 2);
  for (Group& scaler : scalers) {
    EXPECT_EQ(scaler.read(120, 60'000, 36'000, 2), 18);
    EXPECT_DOUBLE_EQ(scaler.flow.capacity.rate.value(), 100);
  }
}

TEST(DelayTarget, LearnsNothingFromConsumersThatAreNotSaturated) {
  Group sawtooth({.target_s = 60, .commit_interval_s = 30});
  Group slow_messages(kLearning);
  Group stalled(kLearning);
  for (int t = 0; t < 290; t += 7) {
    EXPECT_LE(sawtooth.read(t, 100.0 * t, 100.0 * (t % 30), 4), 4);
    slow_messages.read(t, 100.0 * t, 1'000, 4);
    stalled.read(t, 100.0 * t, 100.0 * t, 4);
  }
  for (const Group* group : {&sawtooth, &slow_messages, &stalled}) EXPECT_FALSE(group->flow.capacity.is_known());
}

TEST(DelayTarget, MessagesThatTakeLongerThanTheTargetAtMostHalveAConfiguredCapacity) {
  Group group(kConfigured);
  group.at_rate(100, 4'000, 20);
  EXPECT_EQ(group.flow.capacity.rate, 50);
}

// The offsets are those of a slave, which can be a little behind the master's last ones.
TEST(DelayTarget, AnOutageOfTheBrokerShowsNoCapacity) {
  for (unsigned seed = 1; seed <= 50; ++seed) {
    loop::Random random(seed);
    Group group(kLearning);
    for (int t = 0; t < 200; t += 5) group.read(t, 2.0 * t, 0, 2);
    for (int t = 200; t < 800; t += 5) {
      const int replicas = group.read(t, 400, t < 300 && random.chance(0.3) ? 2 : 1, 2);
      ASSERT_THAT(replicas, testing::AnyOf(1, 2)) << seed;
      ASSERT_FALSE(group.flow.capacity.is_known()) << seed;
    }
  }
}

TEST(DelayTarget, AnOffsetResetIsNoThroughput) {
  Group group(kLearning);
  for (int t = 0; t <= 120; t += 15) group.read(t, 5'000.0 * t, 4'800.0 * t, 2);
  for (int t = 135; t <= 240; t += 15) group.read(t, 600'000 + 100.0 * (t - 120), 0, 2);
  EXPECT_DOUBLE_EQ(group.flow.capacity.best.at_least, 100);
}

TEST(DelayTarget, OrdinaryCommitsAreNoOffsetResetAfterAQuietStart) {
  Group group({.target_s = 60});
  for (int t = 0; t < 90; t += 3) group.read(t, 0.2 * t, 0, 6);
  for (int t = 90; t < 400; t += 3) group.read(t, 18 + (24.0 * (t - 90)), 24.0 * (t % 5), 6);
  EXPECT_GT(group.flow.capacity.best.at_least, 3.5);
}

TEST(DelayTarget, MeasuresNothingDuringARebalance) {
  for (const bool is_rebalancing : {false, true}) {
    Group group(kConfigured);
    group.is_rebalancing = is_rebalancing;
    for (int t = 0; t <= 120; t += 15) group.read(t, 500.0 * t, 250.0 * t, 6);
    EXPECT_EQ(group.flow.capacity.basis, is_rebalancing ? Capacity::Basis::configured : Capacity::Basis::measured);
  }
}

TEST(DelayTarget, AddsNoReplicasDuringARebalance) {
  Group group(kConfigured);
  group.is_rebalancing = true;
  EXPECT_EQ(group.at_rate(1'000, 36'000, 10), 10);
  group.is_rebalancing = false;
  EXPECT_EQ(group.read(135, 135'000, 36'000, 10), 19);
}

TEST(DelayTarget, OnlyASlowScaleInKeepsSpareReplicas) {
  for (const auto& [scale_in_pause_s, replicas] : {std::pair<std::optional<double>, int>{{}, 10}, {3, 10}, {80, 20}}) {
    Group group(kConfigured);
    group.pause_s = 80;
    group.scale_in_pause_s = scale_in_pause_s;
    group.workload = WorkloadSize{30};
    for (int t = 0; t < 900; t += 15) group.read(t, 1'000.0 * t, 0, 30);
    EXPECT_EQ(group.read(900, 900'000, 0, 30), replicas);
  }
}

TEST(DelayTarget, MeasuresNothingBeforeItKnowsTheUsualAge) {
  Group group(kLearning);
  group.read(0, 1'000, 1'000, 24);
  group.read(15, 1'400, 1'200, 24);
  EXPECT_FALSE(group.flow.capacity.is_known());
  EXPECT_GT(group.flow.capacity.best.at_least, 0) << "without a lower bound, lagThreshold would decide";
  group.read(30, 1'800, 1'400, 24);
  EXPECT_TRUE(group.flow.capacity.is_known());
}

TEST(DelayTarget, SlowMessagesInARowAreNoMeasurement) {
  Group group(kLearning);
  group.partitions = 8;
  int t = 0;
  // All offsets trail by 10 s. One stands still for 30 s, and then advances only to the next slow messages.
  for (const double age_s : {0, 0, 0, 0, 0, 0, 0, 0, 12, 27, 42, 41, 40, 39, 38, 0}) {
    group.hot_lag = 10 * age_s;
    group.read(t, 1'000 + 80.0 * t, 80 * 10, 8);
    EXPECT_FALSE(group.flow.capacity.is_known()) << t;
    t += 15;
  }
}

TEST(DelayTarget, AReleasedOffsetIsNoThroughput) {
  Group group(kLearning);
  group.partitions = 4;
  for (int t = 0; t <= 900; t += 15) {
    group.hot_lag = t < 600 ? 25.0 * t : 0;
    group.read(t, 100.0 * t, 0, 1);
  }
  EXPECT_THAT(group.flow.capacity.best.at_least, testing::AllOf(testing::Gt(90), testing::Le(100)));
}

TEST(DelayTarget, TriesFewerReplicasWhenCapacityStaysUnknown) {
  Group group(kLearning);
  for (int t = 0; t < 45; t += 15) EXPECT_EQ(group.read(t, 100.0 * t, 0, 10), 10);
  for (int t = 45; t < 900; t += 15) group.read(t, 100.0 * t, 0, 10);
  EXPECT_EQ(group.read(900, 90'000, 0, 10), 7) << "busy replicas lose a quarter, once";
  Group quiet(kLearning);
  for (int t = 0; t < 900; t += 15) quiet.read(t, t, 0, 10);
  EXPECT_EQ(quiet.read(900, 900, 0, 10), 5);
}

TEST(DelayTarget, TakesSmallerStepsWithConsumersThatHaveNoThreadPool) {
  Group pooled(kLearning), serial(kLearning);
  serial.is_serial = true;
  EXPECT_EQ(pooled.at_rate(24, 0, 8), 4);
  EXPECT_EQ(serial.at_rate(24, 0, 8), 6);
}

TEST(DelayTarget, ReportsTheWaitFromTheOffsets) {
  Group group(kConfigured);
  group.at_rate(1'000, 15'000, 10);
  EXPECT_NEAR(*group.status().wait_s, 15, 0.1);
  EXPECT_EQ(group.status().late_share, 0);
  EXPECT_FALSE(group.status().missed);

  Group restarted(kConfigured);
  restarted.read(0, 9'000, 9'000, 6);
  EXPECT_EQ(restarted.status().wait_s, std::nullopt) << "the messages are older than the history";
  EXPECT_EQ(restarted.status().late_share, std::nullopt);
}

TEST(DelayTarget, AMissStartsAndEndsOnlyAfterSeveralReadings) {
  Group group(kConfigured);
  group.workload = WorkloadSize{10, 10, 10};
  const auto missed_at = [&](int t, double wait_s) {
    group.read(t, 1'000.0 * t, 1'000 * wait_s, 10);
    return group.status().missed;
  };
  for (int t = 0; t <= 120; t += 15) EXPECT_FALSE(missed_at(t, 28));
  EXPECT_FALSE(missed_at(135, 35));
  EXPECT_TRUE(missed_at(150, 40));
  EXPECT_EQ(group.status().cause, MissCause::at_maximum);
  EXPECT_THAT(*group.status().late_share, testing::AllOf(testing::Gt(0.15), testing::Lt(0.35)));
  EXPECT_TRUE(missed_at(165, 28));
  EXPECT_FALSE(missed_at(210, 0));
}

// Messages arrive at once at a quiet topic. One consumer needs `work_s` for them all, and commits at intervals.
struct Burst {
  int target_s, commit_s, step_s, partitions, at_s;
  double messages, work_s;
  bool is_serial;

  DelayStatus status_after(int seconds) const {
    Group group({.target_s = target_s, .commit_interval_s = static_cast<double>(commit_s)});
    group.partitions = partitions;
    group.is_serial = is_serial;
    for (int t = 0; t < at_s + seconds + step_s; t += step_s) {
      const double produced = t >= at_s ? messages : 0;
      const double done = std::clamp((t - t % commit_s - at_s) / work_s, 0.0, 1.0);
      group.read(t, produced, produced * (1 - done), 1);
    }
    return group.status();
  }
};

TEST(DelayTarget, CountsTheLateMessagesOfABurst) {
  for (unsigned seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    loop::Random random(seed);
    Burst burst{.target_s = random.one_of({60, 120, 600}),
                .commit_s = random.one_of({1, 5, 30}),
                .step_s = random.one_of({2, 5, 15}),
                .partitions = random.one_of({1, 6, 24}),
                .at_s = 300 + random.below(60),
                .messages = random.one_of({24.0, 1'000.0, 1e6}),
                .work_s = 0,
                .is_serial = random.chance(0.5)};
    // A history that is younger than the target assumes earlier arrivals, which were on time.
    const double error_max = burst.at_s < burst.target_s ? 0.05 : 1e-3;
    for (const auto& [targets, late_share] : {std::pair{1e12, 1.0}, {8.33, 0.88}, {0.4, 0.0}}) {
      burst.work_s = targets * burst.target_s;
      const DelayStatus status = burst.status_after(2 * burst.target_s);
      EXPECT_EQ(status.missed, late_share > 0) << targets;
      EXPECT_NEAR(status.late_share.value_or(-1), late_share, late_share == 0.88 ? 0.12 : error_max) << targets;
    }
  }
}

TEST(DelayTarget, ForgetsALateBurstOnceItIsConsumed) {
  const Burst burst{.target_s = 60,
                    .commit_s = 30,
                    .step_s = 15,
                    .partitions = 6,
                    .at_s = 310,
                    .messages = 1'000,
                    .work_s = 500,
                    .is_serial = true};
  EXPECT_NEAR(*burst.status_after(400).late_share, 0.88, 0.03);
  EXPECT_EQ(burst.status_after(660).late_share, 0);
}

TEST(DelayTarget, LeadsWithOneSentenceThatNamesItsEvidence) {
  Group group(kConfigured);
  group.at_rate(1'000, 15'000, 10);
  EXPECT_EQ(group.status().summary,
            "The target of 30 s is met, and Gantry asks for 10 replicas because messages arrive at 1,000/s and "
            "replicaCapacity says that one handles 100/s.");
  Group idle(kConfigured);
  EXPECT_EQ(idle.at_rate(0, 0, 3), 0);
  EXPECT_THAT(idle.status().summary, HasSubstr("asks for only the minimum"));
}

TEST(DelayTarget, AnOrderlyConsumerUsesOneThreadForEachQueue) {
  for (const auto& [is_ordered, queues, capacity] : {std::tuple{false, 4, 40}, {true, 4, 8}, {true, 32, 40}}) {
    Group group(kLearning);
    group.partitions = queues;
    group.reports = {{.threads = 20, .is_ordered = is_ordered, .topics = {{.rate = 4, .handling_s = 0.5}}}};
    EXPECT_EQ(group.at_rate(4, 0, 1), 1);
    EXPECT_EQ(group.flow.reported_capacity, capacity) << queues;
  }
}

TEST(DelayTarget, NeitherShrinksNorCallsTheTargetMetWhileAMessageIsLate) {
  Group group(kConfigured);
  group.partitions = 200;
  group.workload = WorkloadSize{10};
  for (int t = 0; t <= 300; t += 15) group.read(t, 200.0 * t, 0, 10);
  // One partition in 200 still advances, but falls behind.
  int replicas = 0;
  for (int t = 315; t <= 360; t += 15) {
    group.hot_lag = 0.8 * (t - 300);
    replicas = group.read(t, 200.0 * t, 0, 10);
  }
  EXPECT_GT(group.status().wait_s, 30);
  EXPECT_THAT(group.status().summary, testing::Not(HasSubstr("is met")));
  EXPECT_EQ(replicas, group.flow.size.replicas);
}

TEST(DelayTarget, NeverGrowsBecauseOfItsMembers) {
  Group surge(kConfigured);
  surge.workload = WorkloadSize{11, 11, 20};
  EXPECT_EQ(surge.at_rate(1'000, 15'000, 14), 11);

  Group unknown_workload(kConfigured);
  EXPECT_EQ(unknown_workload.at_rate(1'000, 15'000, 10), 10);
  EXPECT_EQ(unknown_workload.read(135, 135'000, 15'000, 13), 10);
}

TEST(DelayTarget, WarnsWhenMembersAndReplicasDisagreeForLong) {
  Group group(kConfigured);
  group.workload = WorkloadSize{4, 4, 20};
  for (int t = 0; t < 300; t += 15) group.read(t, 100.0 * t, 0, 12);
  EXPECT_EQ(group.status().member_warning, "");
  group.read(300, 30'000, 0, 12);
  EXPECT_THAT(group.status().member_warning, HasSubstr("12 members, but the workload has 4 ready replicas"));
}

TEST(DelayTarget, LearnsFromTheWorkloadWhereMembersAreUnknown) {
  Group group(kLearning);
  group.workload = WorkloadSize{2, 2, 20};
  for (int t = 0; t <= 120; t += 15) group.read(t, 500.0 * t, 300.0 * t, std::nullopt);
  EXPECT_DOUBLE_EQ(group.flow.capacity.rate.value(), 100);
}

TEST(DelayTarget, KeepsItsSizeWhileMembersWarmUp) {
  for (const double rate : {10, 1'000}) {
    Group group(kConfigured);
    group.warming_up = "2 members restore their state";
    EXPECT_EQ(group.at_rate(rate, 25 * rate, 3), 3);
    EXPECT_THAT(group.last_line(), HasSubstr("restore their state"));
  }
}

TEST(RebalanceCost, DeclinesAScaleOutThatWouldFinishLater) {
  DelayOptions options = kConfigured;
  options.rebalance_cost_s = 30;
  Group group(options);
  for (int t = 0; t < 30; t += 15) group.read(t, 100.0 * t, 22'000 - 300.0 * t, 4);
  EXPECT_EQ(group.read(30, 3'000, 13'000, 4), 4);
  Group threshold({.replica_capacity = 100, .rebalance_cost_s = 30, .commit_interval_s = 0});
  for (int t = 0; t < 30; t += 15) threshold.read(t, 100.0 * t, 21'000 - 300.0 * t, 4);
  EXPECT_EQ(threshold.read(30, 3'000, 12'000, 4), 4);
  EXPECT_THAT(threshold.last_line(), HasSubstr("declined: the backlog clears in 40 s with 4 replicas"));
  EXPECT_GT(Group(options).at_rate(300, 40'000, 4), 4);
  EXPECT_GT(Group(options).at_rate(401, 9'000, 4), 4) << "the current replicas would never catch up";
}

TEST(RebalanceCost, ASlowRebalanceGetsALargerScaleOut) {
  DelayOptions options = kConfigured;
  options.target_s = 60;
  const int quick = Group(options).at_rate(1'200, 24'000, 10);
  options.rebalance_cost_s = 30;
  EXPECT_EQ(Group(options).at_rate(1'000, 24'000, 10), 10) << "the pause would only make these messages later";
  EXPECT_GT(quick, 10);
  EXPECT_GT(Group(options).at_rate(1'200, 24'000, 10), quick);
}

TEST(RebalanceCost, DeclinesForAHotPartitionUnlessItsReplicaCanBeRelieved) {
  for (const auto& [rate, current, expected] : {std::tuple{0, 2, 2}, {80, 2, 8}, {0, 0, 8}}) {
    Group group({.rebalance_cost_s = 1});
    group.partitions = 8;
    group.hot_lag = 8'000;
    EXPECT_EQ(group.at_rate(rate, 0, current), expected);
  }
}

TEST(DelayTarget, AnIncompleteLagGrowsAGroupButNeitherShrinksNorMeasuresIt) {
  for (const DelayOptions& options : {kConfigured, kLearning}) {
    Group idle(options), calm(options), behind(options);
    idle.incomplete = calm.incomplete = behind.incomplete = "broker-b is unavailable";
    EXPECT_EQ(idle.at_rate(0, 0, 8), 8);
    EXPECT_EQ(calm.at_rate(100, 0, 8), 8);
    EXPECT_THAT(calm.status().summary, testing::AllOf(HasSubstr("wait is unknown"), HasSubstr("broker-b")));
    for (int t = 0; t < 180; t += 15) behind.read(t, 300.0 * t, 200.0 * t, 2);
    EXPECT_GT(behind.read(180, 54'000, 36'000, 2), 2);
    EXPECT_EQ(behind.flow.capacity.rate, options.replica_capacity);
  }
}

TEST(DelayTarget, ATimerThatMayOvercountPreventsNoTrial) {
  const auto size = [](std::optional<double> busy_share, bool may_overcount) {
    Group group(kLearning);
    group.is_serial = true;
    group.busy_share = busy_share;
    group.may_overcount = may_overcount;
    return group.at_rate(100, 0, 8);
  };
  EXPECT_EQ(size(0.9, false), 8);
  EXPECT_EQ(size(std::nullopt, false), 6);
  EXPECT_EQ(size(0.9, true), 6);
  EXPECT_EQ(size(0.1, true), 4) << "it still shows that a larger step is safe";
}

TEST(DelayTarget, AThresholdFromAQuietHourDoesNotOutweighWhatAReplicaHasHandled) {
  Group group(kLearning);
  group.is_serial = true;
  group.at_rate(5'000, 0, 1);
  for (int t = 135; t <= 180; t += 15) EXPECT_EQ(group.read(t, 612'000, 12'000, 1), 1) << t;
}

}  // namespace
}  // namespace gantry::scaling
