#include "closed_loop.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace gantry::scaling::loop {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr int kHour = 3'600;

auto constant(double rate) {
  return [rate](int) { return rate; };
}
double rise(int t) { return t < 1'800 ? 33 : 70; }
double wave(int t) { return 60 - 40 * std::cos(t * M_PI / kHour); }

auto slow_between(int from, int to, double seconds) {
  return [=](double t, const Pod&, Random&) { return from <= t && t < to ? seconds : 0.1; };
}
double one_slow_queue(double, const Pod& pod, Random&) { return pod.queue == 3 ? 0.5 : 0.0826; }
bool one_blocked_queue(int t, int queue) { return queue == 5 && t >= 900; }

struct Case {
  const char* name;
  Scenario scenario;
  double cost_max = 1.15;  // as a multiple of the threshold's
  double late_max = 0.01;
};

const std::vector<Case> kCases = {
    {"steady", {}},
    {"wave", {.duration = 2 * kHour, .rate = wave}},
    {"wave_in_turns", {.duration = 2 * kHour, .rate = wave, .in_turns = true}},
    {"wave_with_rare_commits", {.duration = 2 * kHour, .commit = 30, .rate = wave}},
    {"wave_with_pop", {.duration = 2 * kHour, .rate = wave, .shared = true}},
    {"wave_with_two_scalers_that_restart", {.duration = 2 * kHour, .rate = wave, .restart_at = 2'000, .scalers = 2}},
    {"slowdown", {.duration = 4 * kHour, .handling = slow_between(1'800, 2'100, 0.5)}},
    {"slow_queue", {.duration = 2 * kHour, .handling = one_slow_queue}, 1.6},
    {"slow_replica",
     {.duration = 5'400,
      .handling = [](double t, const Pod& pod, Random&) { return pod.id == 1 && t > 1'800 ? 0.3 : 0.1; }},
     1.9},
    {"hourly_batch",
     {.target = 300,
      .duration = 3 * kHour,
      .initial = 1,
      .rate = constant(8),
      .batch = [](int t) { return t % kHour == 600 ? 20'000 : 0; }}},
    {"batch_every_five_minutes",
     {.target = 600, .rate = constant(0), .batch = [](int t) { return t % 300 == 7 ? 10'000 : 0; }}},
    {"backfill",
     {.target = 900,
      .duration = 4 * kHour,
      .initial = 1,
      .rate = constant(8),
      .batch = [](int t) { return t == kHour ? 100'000 : 0; }}},
    {"lingering_members", {.initial = 12, .rate = [](int t) { return t > 1'200 ? 70 : 110; }, .lingering = 45}},
    {"rolling_update", {.initial = 8, .rate = constant(70), .lingering = 45, .deploy_at = 1'800, .ready_after = 20}},
    {"three_members_in_a_pod", {.members_per_pod = 3}},
    {"blocked_queue", {.duration = 2 * kHour, .rate = wave, .blocked = one_blocked_queue}},
    {"warm_up",
     {.duration = 3 * kHour,
      .startup = 60,
      .rate = rise,
      .handling = [](double t, const Pod& pod,
                     Random&) { return pod.created_s > 0 && t - pod.joined_s < 120 ? 0.4 : 0.1; }},
     1.15,
     0.04},
    {"crashing_pods",
     {.duration = 5'400,
      .crashes = [](int t,
                    const Pod& pod) { return t >= 1'800 && t < 2'700 && pod.id % 2 == 1 && t - pod.joined_s > 20; }},
     1.15,
     0.04},
    // A threshold is cheaper in these.
    {"short_slowdown", {.handling = slow_between(1'200, 1'290, 0.5)}, 1.5},
    {"oversized_start", {.duration = 2 * kHour, .initial = 24, .rate = constant(15)}, 1.7},
    {"faster_than_configured",
     {.duration = 2 * kHour, .initial = 8, .rate = constant(70), .handling = slow_between(1'800, 2 * kHour, 0.025)},
     1.45},
    {"blocked_queue_is_cleared",
     {.duration = 2 * kHour, .blocked = [](int t, int queue) { return queue == 5 && t >= 1'800 && t < 5'400; }},
     1.4},
    {"rare_slow_messages",
     {.duration = 5'400,
      .handling = [](double, const Pod&, Random& random) { return random.uniform() < 0.005 ? 10 : 0.05; }},
     2},
};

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

INSTANTIATE_TEST_SUITE_P(Scenarios, ClosedLoop, testing::Range<size_t>(0, kCases.size()),
                         [](const auto& info) { return kCases[info.param].name; });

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

TEST(ClosedLoopStatus, EstimatesTheLateShareOfABlockedQueue) {
  double late_share = 0;
  Loop({.blocked = one_blocked_queue}, Policy::configured, 1, [&](int, int, const Flow&, const MetricReading& metric) {
    late_share = metric.delay->late_share.value_or(-1);
  }).run();
  EXPECT_NEAR(late_share, 1.0 / 24, 0.01);
}

TEST(ClosedLoopStatus, WarnsOfSeveralMembersInAPod) {
  for (const bool knows_workload : {false, true}) {
    EXPECT_THAT(Loop({.members_per_pod = 3, .knows_workload = knows_workload}, Policy::learned, 1).run().warnings,
                Contains(HasSubstr("set consumersPerReplica")));
  }
}

}  // namespace
}  // namespace gantry::scaling::loop
