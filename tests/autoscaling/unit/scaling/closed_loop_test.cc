#include <fmt/format.h>
#include <gmock/gmock.h>

#include "named_workloads.h"
#include "noisy_demo.h"

namespace gantry::scaling::loop {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

class ClosedLoop : public testing::TestWithParam<size_t> {};

TEST_P(ClosedLoop, MeetsTheTargetAtAboutTheCostOfAThreshold) {
  Case one = kCases[GetParam()];
  constexpr unsigned kSeeds = 5;
  double threshold_hours = 0;
  for (const auto& [policy, name] :
       {std::pair{Policy::threshold, "threshold"}, {Policy::configured, "configured"}, {Policy::learned, "learned"}}) {
    double hours = 0, late_share = 0;
    for (unsigned seed = 1; seed <= kSeeds; ++seed) {
      one.scenario.knows_workload = seed % 2 == 0;
      const Result result = Loop(one.scenario, policy, seed).run();
      hours += result.replica_hours;
      late_share += result.late_share / kSeeds;
    }
    if (policy == Policy::threshold) threshold_hours = hours;
    fmt::print("{}, {}: cost {:.2f}, late {:.1f} %\n", one.name, name, hours / threshold_hours, 100 * late_share);
    if (policy == Policy::threshold) continue;
    SCOPED_TRACE(name);
    EXPECT_LE(hours / threshold_hours, one.cost_max);
    EXPECT_LE(late_share, one.late_max);
  }
}

// `make test` leaves ScenariosLong and the drawn workloads to `make test-full`.
constexpr size_t kQuickCases = 5;
std::string case_name(const testing::TestParamInfo<size_t>& info) { return kCases[info.param].name; }
INSTANTIATE_TEST_SUITE_P(Scenarios, ClosedLoop, testing::Range<size_t>(0, kQuickCases), case_name);
INSTANTIATE_TEST_SUITE_P(ScenariosLong, ClosedLoop, testing::Range<size_t>(kQuickCases, kCases.size()), case_name);

TEST(ClosedLoopSize, ReturnsWithinMinutesOfASlowdown) {
  const Scenario scenario{.duration = 2'100 + 900, .handling = slow_between(1'800, 2'100, 0.5)};
  for (const Policy policy : {Policy::configured, Policy::learned}) {
    const Result result = Loop(scenario, policy, 1).run();
    EXPECT_EQ(result.peak, 24);
    EXPECT_LE(result.last, 5);
  }
}

TEST(ClosedLoopSize, DoesNotGrowForABlockedQueueOrARollingUpdate) {
  EXPECT_EQ(Loop({.blocked = one_blocked_queue}, Policy::configured, 1).run().peak, 4);
  EXPECT_EQ(
      Loop({.initial = 8, .rate = constant(70), .deploy_at = 240, .ready_after = 30}, Policy::configured, 1).run().peak,
      8);
}

// Of 64 queues, each of the `hot` ones gets `hot_rate`, and a replica handles 4. All share a further `even_rate`.
Scenario with_hot_queues(const std::vector<int>& hot, double even_rate, double hot_rate = 4.8) {
  Scenario scenario{.queues = 64, .capacity = 4, .duration = 1'200, .initial = 8, .knows_workload = true};
  double rate = 0;
  for (int queue = 0; queue < scenario.queues; ++queue) {
    rate += even_rate / scenario.queues + hot_rate * static_cast<double>(std::ranges::count(hot, queue));
    scenario.queue_weights.push_back(rate);
  }
  scenario.rate = constant(rate);
  scenario.pick_topic = [](int, Random&) { return 0; };
  return installed(scenario, 8, 8);
}

TEST(ClosedLoopSize, DoesNotGrowToDivideAHotQueue) {
  const struct {
    const char* name;
    Scenario scenario;
    double late_max;
  } cases[] = {{"one hot queue", with_hot_queues({40}, 3), 0.55},
               {"three hot queues", with_hot_queues({5, 30, 55}, 3), 0.72},
               {"the other queues need replicas too", with_hot_queues({40}, 36), 0.15},
               {"just above the capacity", with_hot_queues({40}, 3, 4.1), 0.4},
               {"just below it, where replicas help", with_hot_queues({40}, 3, 3.6), 0.01}};
  constexpr unsigned kSeeds = 10;
  for (const auto& one : cases) {
    double hours = 0, threshold_hours = 0, late_share = 0;
    for (unsigned seed = 1; seed <= kSeeds; ++seed) {
      const Result result = Loop(one.scenario, Policy::learned, seed).run();
      hours += result.replica_hours;
      late_share += result.late_share / kSeeds;
      threshold_hours += Loop(one.scenario, Policy::threshold, seed).run().replica_hours;
    }
    EXPECT_LE(hours / threshold_hours, 2) << one.name;
    EXPECT_LE(late_share, one.late_max) << one.name;
  }
}

TEST(ClosedLoopSize, TakesBackAStepThatASlightOverloadCaused) {
  int stay_large = 0;
  for (unsigned seed = 1; seed <= 100; ++seed)
    stay_large += Loop(draw_noisy_demo(seed), Policy::learned, seed).run().last > 4 ? 1 : 0;
  EXPECT_LE(stay_large, 10);
}

TEST(ClosedLoopSize, FindsTheCapacityOfAnOversizedGroup) {
  for (const int commit : {5, 30})
    EXPECT_LE(Loop({.commit = commit, .initial = 24, .rate = constant(15)}, Policy::learned, 1).run().last, 3)
        << commit;
}

TEST(ClosedLoopStatus, NamesTheCauseOfAMiss) {
  const auto causes = [](Scenario scenario) {
    scenario.knows_workload = true;
    return Loop(scenario, Policy::configured, 1).run().causes;
  };
  EXPECT_THAT(causes({}), testing::IsEmpty());
  EXPECT_THAT(causes({.blocked = one_blocked_queue}), ElementsAre(MissCause::blocked_partition));
  EXPECT_THAT(causes({.blocked = [](int t, int) { return t >= 900; }}), ElementsAre(MissCause::not_consuming));
  EXPECT_THAT(causes({.rate = rise, .schedulable = [](int) { return 5; }}), Contains(MissCause::pods_not_starting));
  EXPECT_THAT(causes({.queues = 6, .rate = rise}), ElementsAre(MissCause::at_maximum));
  EXPECT_THAT(causes({.handling = [](double, const Pod& pod, Random&) { return pod.queue == 3 ? 2 : 0.1; }}),
              Contains(MissCause::slow_partition));
}

TEST(ClosedLoopStatus, ReportsNoMissForSlowMessagesThatWaitForNoThread) {
  EXPECT_EQ(Loop(installed(kPoolTail, 20, 20), Policy::learned, 1).run().missed_share, 0);
}

TEST(ClosedLoopStatus, EstimatesTheLateShareOfABlockedQueue) {
  double late_share = 0;
  Loop({.blocked = one_blocked_queue}, Policy::configured, 1, [&](int, int, const Flow&, const MetricReading& metric) {
    late_share = metric.delay->late_share.value_or(-1);
  }).run();
  EXPECT_NEAR(late_share, 1.0 / 24, 0.01);
}

TEST(ClosedLoopStatus, RarelyTakesTheCommitOfALongPollForSpeed) {
  int too_high = 0;
  for (int seed = 1; seed <= 30; ++seed) {
    const int rise = 300 + 7 * seed;
    const Scenario scenario{.queues = 12,
                            .capacity = 5,
                            .commit = 1,
                            .initial = 3,
                            .rate = [rise](int t) { return t < rise || t > rise + 700 ? 9.5 : 24.0; },
                            .handling = log_normal(0.2, 0.05),
                            .in_turns = true,
                            .commit_after = 500};
    double best = 0;
    Loop(scenario, Policy::learned, static_cast<unsigned>(seed), [&](int, int, const Flow& flow, const MetricReading&) {
      best = flow.capacity.best.at_least;
    }).run();
    too_high += best > 1.1 * scenario.capacity ? 1 : 0;
  }
  EXPECT_LE(too_high, 6);
}

TEST(ClosedLoopStatus, WarnsOfSeveralMembersInAPod) {
  for (const bool knows_workload : {false, true}) {
    EXPECT_THAT(Loop({.members_per_pod = 3, .knows_workload = knows_workload}, Policy::learned, 1).run().warnings,
                Contains(HasSubstr("set consumersPerReplica")));
  }
}

}  // namespace
}  // namespace gantry::scaling::loop
