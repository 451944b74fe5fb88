// Time in which nobody could read, or in which threads had no work, proves nothing about a group.
#include <gmock/gmock.h>

#include "drawn_families.h"

namespace gantry::scaling::loop {
namespace {

using testing::HasSubstr;

Loop::Observer collect_lines(std::string& text) {
  return [&text](int, int, const Flow&, const MetricReading& metric) {
    text += fmt::format("{}; {}\n", metric.delay->summary, fmt::join(metric.sizing, "; "));
  };
}

Scenario with_four_unread_minutes() {
  return {.duration = 840,
          .initial = 3,
          .rate = [](int) { return 20; },
          .in_turns = true,
          .knows_workload = true,
          .is_unreadable = [](int t) { return t >= 600 && t < 840; }};
}

TEST(Interruption, AnOpenTransactionChangesNoSizeAndIsNamed) {
  Scenario scenario = with_four_unread_minutes();
  scenario.shows_transaction = true;
  std::string said;
  const Result result = Loop(scenario, Policy::configured, 1, collect_lines(said)).run();
  EXPECT_EQ(result.events, 0);
  EXPECT_THAT(said, HasSubstr("is missed: an open transaction has held partition"));
}

TEST(Interruption, AConsumerThatReadsUncommittedRecordsIsNotHeldByATransaction) {
  FlowEstimator estimator({.target_s = 60});
  for (int t = 0; t <= 300; t += 15) {
    const int consumed = t / 60 * 100;
    FlowSample sample{.at_ms = int64_t{t} * 1'000, .members = 1, .is_serial = true};
    sample.partitions = {{.produced = 10.0 * t, .lag = 10.0 * t - consumed, .in_open_transaction = true}};
    const Flow flow = estimator.update(sample);
    EXPECT_EQ(flow.partitions.front().hold == Hold::unreadable, t == 30 || t == 45) << t;
  }
}

TEST(Interruption, AnOutageTeachesNoCapacityAndNoCommitInterval) {
  for (const double capacity : {10, 1'000}) {
    Scenario scenario = with_four_unread_minutes();
    scenario.capacity = capacity;
    scenario.duration = 1'200;
    bool is_named = false;
    Loop(scenario, Policy::configured, 1, [&](int t, int, const Flow& flow, const MetricReading& metric) {
      is_named |= metric.sizing.front().contains("all partitions have stood still");
      if (t < 840) return;
      EXPECT_GE(flow.capacity.rate, 0.8 * capacity) << t;
      EXPECT_EQ(flow.scales.commit, 5) << t;
    }).run();
    EXPECT_TRUE(is_named);
  }
}

TEST(Interruption, DepartedMembersDoNotUndoAScaleIn) {
  for (unsigned seed = 1; seed <= 4; ++seed) {
    Scenario scenario = streams_application(1e-4);
    scenario.initial = 4;
    scenario.duration = 1'080;
    scenario.rate = [](int) { return 600; };
    scenario.knows_workload = seed % 2 == 0;
    std::string said;
    const Result result = Loop(scenario, Policy::learned, seed, collect_lines(said)).run();
    EXPECT_EQ(result.last, 1) << seed;
    EXPECT_EQ(result.scale_outs, 0) << seed;
    EXPECT_LE(result.changed_s, 900) << seed;
    EXPECT_TRUE(said.contains("stopped members have kept their partitions")) << seed;
  }
}

TEST(Interruption, IdleThreadsUnderABacklogShowALimitInTheDelivery) {
  Random random(1);
  Scenario scenario = draw_delivery_limit(random);
  std::string said;
  const Result reported = Loop(scenario, Policy::learned, 1, collect_lines(said)).run();
  EXPECT_TRUE(said.contains("is missed: the delivery of messages is the limit"));
  scenario.reported_threads = 0;
  EXPECT_LE(reported.replica_hours, Loop(scenario, Policy::learned, 1).run().replica_hours);
}

}  // namespace
}  // namespace gantry::scaling::loop
