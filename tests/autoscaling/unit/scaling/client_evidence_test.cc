// One closed-loop run for each kind of client that once got a wrong size or a wrong status.
#include <gmock/gmock.h>

#include "named_workloads.h"

namespace gantry::scaling::loop {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Result run(Scenario scenario, Policy policy = Policy::learned, const Loop::Observer& observer = {}) {
  scenario.knows_workload = true;
  return Loop(scenario, policy, 1, observer).run();
}

Scenario slow_database() {
  return {.queues = 16,
          .capacity = 4,
          .target = 180,
          .duration = 2'400,
          .initial = 2,
          .rate = constant(4.2),
          .handling = log_normal(2, 0.2),
          .threads = 8,
          .reported_threads = 8,
          .shared_calls = [](int t) { return t >= 450 && t < 750 ? 5 : 12; },
          .contention = 0.1,
          .fixed_size = 2};
}

TEST(SharedLimit, ASlowDatabaseCostsAboutAsMuchAsAFixedSize) {
  const Result ours = run(slow_database()), fixed = run(slow_database(), Policy::fixed);
  EXPECT_LE(ours.late_share, std::max(0.01, fixed.late_share));
  EXPECT_LE(ours.replica_hours, 1.3 * fixed.replica_hours);
}

TEST(SharedLimit, IsNamedAsTheCauseOfAMiss) {
  Scenario scenario = slow_database();
  scenario.shared_calls = [](int t) { return t >= 450 ? 5 : 12; };
  const Result result = run(scenario);
  EXPECT_TRUE(result.causes.contains(MissCause::bottleneck));
  EXPECT_FALSE(result.causes.contains(MissCause::at_maximum));
  EXPECT_LE(result.peak, 6);
}

TEST(SharedLimit, IsRememberedAcrossARestart) {
  Scenario scenario = slow_database();
  scenario.target = 60;
  scenario.shared_calls = [](int t) { return t >= 450 && t < 1'050 ? 5 : 12; };
  const Result unbroken = run(scenario);
  scenario.restart_at = 750;
  EXPECT_LE(run(scenario).replica_hours, 1.1 * unbroken.replica_hours);
  scenario.keeps_records = false;
  EXPECT_GT(run(scenario).replica_hours, 1.3 * unbroken.replica_hours);
  EXPECT_LE(unbroken.records, 20);
  EXPECT_EQ(run({.rate = wave}, Policy::configured).records, 0) << "a group without an incident writes nothing";
}

TEST(SharedLimit, IsNotSuspectedAfterAPauseOfTheProducers) {
  for (int end = 1'800; end < 1'815; end += 3) {
    const Scenario scenario{.queues = 32,
                            .capacity = 2.5,
                            .duration = end + 105,
                            .initial = 6,
                            .rate = [=](int t) { return t >= 900 && t < end ? 0 : 12; },
                            .batch = [=](int t) { return t >= end && t < end + 60 ? 180 : 0; },
                            .handling = log_normal(4, 0.3)};
    EXPECT_EQ(run(installed(scenario, 10, 10)).last, 32) << end;
  }
}

Scenario orderly_listener() {
  return {.queues = 8,
          .capacity = 4,
          .duration = 1'800,
          .initial = 1,
          .rate = [](int t) { return t >= 300 && t < 700 ? 5 : 2.5; },
          .handling = log_normal(2, 0.2),
          .threads = 20,
          .reported_threads = 20,
          .is_ordered = true};
}

TEST(OrderlyListener, GetsNoMoreReplicasOnceEachQueueHasAThread) {
  const Result result = run(orderly_listener());
  EXPECT_EQ(result.peak, 1);
  EXPECT_THAT(result.causes, ElementsAre(MissCause::ordered_queues));

  Scenario few_threads = orderly_listener();
  few_threads.threads = few_threads.reported_threads = 4;
  EXPECT_EQ(run(few_threads).peak, 2);
}

TEST(OrderlyListener, StillGrowsIfItsHandlersSlowDownUnderLoad) {
  Scenario scenario = orderly_listener();
  scenario.handling = [](double t, const Pod& pod, Random&) { return t >= 300 && pod.queues.size() > 5 ? 4 : 1; };
  EXPECT_GT(run(scenario).peak, 1);
}

TEST(RetryQueue, ItsOwnerAsksForNoReplicasAndIsNamed) {
  const Scenario scenario{.queues = 16,
                          .capacity = 5,
                          .initial = 3,
                          .rate = constant(11),
                          .handling = log_normal(4, 0.5),
                          .threads = 20,
                          .reported_threads = 20,
                          .is_down = [](double t) { return t >= 900 && t < 1'080; }};
  // Later, the owner's own backlog is the larger one, and more replicas do help with that.
  const Result result =
      run(scenario, Policy::learned, [](int t, int replicas, const Flow&, const MetricReading& metric) {
        EXPECT_TRUE(t > 1'260 || replicas == 3) << t;
        EXPECT_TRUE(t != 1'260 || metric.delay->cause == MissCause::retry_queue);
      });
  EXPECT_EQ(result.last, 3);
}

TEST(GoConsumers, ALongTailIsNoMiss) {
  const Result result = run({.queues = 8,
                             .capacity = 4,
                             .initial = 3,
                             .rate = [](int t) { return 3 + 7 * std::min(1.0, t / 90.0); },
                             .handling = log_normal(5, 1),
                             .threads = 20,
                             .reported_threads = 20,
                             .hides_threads = true});
  EXPECT_LE(result.peak, 4);
  EXPECT_LE(result.late_share, 0.01);
  EXPECT_THAT(result.causes, IsEmpty());
}

TEST(BatchListener, IsNeverTakenToGetFullBatches) {
  double highest = 0;
  const Scenario scenario{.rate = rise, .threads = 2, .reported_threads = 2, .batch_max = 32};
  const Result result = run(scenario, Policy::learned, [&](int, int, const Flow&, const MetricReading& metric) {
    highest = std::max(highest, metric.delay->capacity.value_or(0));
  });
  EXPECT_NEAR(highest, 10, 1.5);
  EXPECT_LE(result.late_share, 0.01);
}

TEST(UncountedCaches, AreNeverOnTimeAndGetNoTrial) {
  const Scenario scenario{.shared = true, .threads = 20, .hidden_cache = 1'024};
  const Result result =
      run(scenario, Policy::learned, [](int t, int replicas, const Flow&, const MetricReading& metric) {
        EXPECT_EQ(replicas, 4) << t;
        EXPECT_FALSE(metric.delay->wait_s || metric.delay->late_share) << t;
        EXPECT_THAT(metric.delay->summary, testing::Not(testing::HasSubstr("is met")));
      });
  EXPECT_EQ(result.late_share, 0);
}

TEST(UncountedCaches, ShrinkByAConfiguredCapacity) {
  EXPECT_EQ(run({.initial = 12, .shared = true, .threads = 20, .hidden_cache = 1'024}, Policy::configured).last, 4);
}

// Most records are cheap ones of another topic, so the median wait is 0.
TEST(SerialPoller, ABacklogCountsAlthoughItsOffsetsMoveInTurns) {
  FlowEstimator estimator({.target_s = 60});
  Flow flow;
  for (int t = 0; t <= 300; t += 15) {
    FlowSample sample{.at_ms = t * 1'000, .members = 2, .is_serial = true};
    // One member handles 5 a second, and stays with each of its four partitions for a minute.
    for (int i = 0; i < 4; ++i) {
      const int served_s = t / 240 * 60 + std::clamp(t % 240 - 60 * i, 0, 60);
      sample.partitions.push_back({1'000 + 2.0 * t, 1'000 + 2.0 * t - 5 * served_s});
    }
    sample.partitions.push_back({30.0 * t, 0});
    flow = estimator.update(sample);
  }
  EXPECT_NEAR(flow.backlog, 4'000 + 300 * (8 - 5), 100);
}

TEST(SerialPoller, APoisonRecordStillBlocksItsPartition) {
  const Result result = run({.blocked = one_blocked_queue, .in_turns = true}, Policy::configured);
  EXPECT_THAT(result.causes, ElementsAre(MissCause::blocked_partition));
  EXPECT_EQ(result.peak, 4);
}

TEST(SerialPoller, ASteadyGroupDoesNotRepeatAFailedTrialAllDay) {
  const Scenario scenario{.queues = 12,
                          .capacity = 5,
                          .duration = 12 * kHour,
                          .pause = 15,
                          .initial = 6,
                          .rate = constant(24),
                          .in_turns = true};
  int smaller_after_an_hour = 0;
  const Result result = run(scenario, Policy::learned, [&](int t, int replicas, const Flow&, const MetricReading&) {
    smaller_after_an_hour += t > kHour && replicas < 6 ? 1 : 0;
  });
  EXPECT_EQ(smaller_after_an_hour, 0);
  EXPECT_EQ(result.last, 6);
}

TEST(SkewedKeys, AreSizedByTheRangesThatMembersReallyGet) {
  Scenario scenario{.queues = 8,
                    .initial = 8,
                    .rate = constant(16),
                    .pick_topic = [](int, Random&) { return 0; },
                    .queue_weights = {4, 8, 9, 10, 11, 12, 16, 20}};
  EXPECT_EQ(run(scenario, Policy::configured).last, 2) << "each half has two busy queues";
  scenario.co_partitioned = false;
  EXPECT_GT(run(scenario, Policy::configured).last, 2) << "another assignor could give all four to one member";
}

}  // namespace
}  // namespace gantry::scaling::loop
