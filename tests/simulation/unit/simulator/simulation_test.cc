#include "simulator/simulation.h"

#include <gmock/gmock.h>

#include <cmath>
#include <random>

#include "simulator/patterns.h"

namespace gantry::simulator {
namespace {

Policy policy_between(int min, int max, double threshold = 1'000) {
  Policy policy{.triggers = {{.lag_threshold = threshold}}};
  policy.spec.min_replica_count = min;
  policy.spec.max_replica_count = max;
  policy.spec.triggers = {{"lag", 0, {{"lag", scaling::TargetType::average_value, threshold}}}};
  return policy;
}

timeseries::Series steady(double rate, std::int64_t seconds) { return *load_pattern("steady", rate, seconds * 1'000); }

TEST(Simulation, MatchesTheClosedFormOfABurst) {
  // The last of 18,000 messages arrives at 60 s and is consumed at 180 s.
  const timeseries::Series load{{{0, 300}, {60'000, 0}, {360'000, 0}}};
  const Outcome outcome = simulate(policy_between(1, 1), load, {});
  EXPECT_NEAR(outcome.peak_lag, 12'000, 1);
  EXPECT_NEAR(*outcome.worst_age_ms, 120'000, 100);
  EXPECT_NEAR(*outcome.p99_delay_ms, 118'800, 1'000);
  EXPECT_NEAR(outcome.replica_hours, 0.1, 1e-9);
  EXPECT_EQ(outcome.samples.at(11).lag, 1'500);
  EXPECT_EQ(outcome.samples.at(12).lag, 0);
}

template <class T>
T highest(const Outcome& outcome, T Sample::* field) {
  return std::ranges::max(outcome.peaks, {}, field).*field;
}

TEST(Simulation, KeepsThePeaksBetweenItsSamples) {
  const timeseries::Series load{{{0, 50}, {302'000, 5'000}, {309'000, 50}, {900'000, 50}}};
  for (const std::int64_t samples_max : {std::int64_t{3}, kSamplesMax}) {
    const Outcome outcome = simulate(policy_between(1, 12), load, {.partitions = 12, .commit_interval_ms = 30'000},
                                     {.samples_max = samples_max});
    ASSERT_EQ(outcome.peaks.size(), outcome.samples.size());
    EXPECT_EQ(highest(outcome, &Sample::rate), 5'000);
    EXPECT_NEAR(outcome.peak_lag, 7 * (5'000 - 100), 1);
    EXPECT_EQ(highest(outcome, &Sample::lag), outcome.peak_lag);
    EXPECT_EQ(highest(outcome, &Sample::oldest_age_ms), outcome.worst_age_ms);
    EXPECT_EQ(highest(outcome, &Sample::replicas), outcome.peak_replicas);
    EXPECT_EQ(outcome.peaks.back().rate, 50);
  }
  const Outcome replayed = replay(policy_between(1, 12), load, {});
  EXPECT_EQ(highest(replayed, &Sample::lag), 5'000);
  EXPECT_EQ(replayed.peak_lag, 5'000);
}

TEST(Simulation, PartitionsLimitThroughput) {
  EXPECT_NEAR(simulate(policy_between(8, 8), steady(500, 100), {.partitions = 4}).peak_lag, 10'000, 1);
  // One of three replicas has two of the four partitions.
  EXPECT_NEAR(simulate(policy_between(3, 3), steady(280, 100), {.partitions = 4}).peak_lag, 4'000, 1);
  EXPECT_EQ(simulate(policy_between(1, 50), steady(900, 600), {.partitions = 4}).peak_replicas, 4);
}

TEST(Simulation, TheFirstMessageWaitsForPollStartupAndRebalance) {
  const timeseries::Series load{{{0, 0}, {40'000, 10}, {200'000, 10}}};
  Policy policy = policy_between(0, 1);
  EXPECT_NEAR(*simulate(policy, load, {}).worst_age_ms, 20'000 + 10'000 + 3'000, 1);
  policy.triggers.front().pushes = true;
  EXPECT_NEAR(*simulate(policy, load, {}).worst_age_ms, 13'000, 300);
}

TEST(Simulation, ADelayTargetSettlesWhereAThresholdOscillates) {
  Policy policy = policy_between(1, 48, 100);
  const Workload workload{.partitions = 48, .initial_replicas = 1};
  EXPECT_GT(simulate(policy, steady(1'000, 7'200), workload).scale_events, 40);
  policy.triggers.front().delay.target_s = 30;
  const Outcome outcome = simulate(policy, steady(1'000, 7'200), workload);
  EXPECT_LT(outcome.scale_events, 15);
  EXPECT_EQ(outcome.samples.back().replicas, 12);
}

Policy delay_policy(double target_s, std::optional<double> capacity = 100, int min = 1, int max = 48) {
  Policy policy = policy_between(min, max, 10);
  policy.triggers.front().delay = {.target_s = target_s, .replica_capacity = capacity, .rebalance_cost_s = 3};
  return policy;
}

timeseries::Series one_rise(double rate) { return {{{0, 300}, {600'000, rate}, {3'600'000, rate}}}; }

// Six hours of waves between a fifth of the peak and the peak, with noise from one minute to the next.
timeseries::Series waves(double peak) {
  std::minstd_rand random;
  timeseries::Series load;
  for (int minute = 0; minute <= 360; ++minute) {
    const double noise = 0.8 + 0.2 * static_cast<double>(random() % 100) / 100;
    load.points.push_back({minute * 60'000, peak * noise * (0.6 - 0.4 * std::cos(minute / 20.0))});
  }
  return load;
}

TEST(DelayPolicy, SettlesAtTheSmallestSizeThatKeepsUp) {
  const Outcome outcome = simulate(delay_policy(60), one_rise(1'100), {.startup_ms = 45'000, .partitions = 48});
  EXPECT_EQ(outcome.samples.back().replicas, 12);
  EXPECT_LE(outcome.p99_delay_ms, 60'000);
}

TEST(DelayPolicy, ALooserTargetCostsLess) {
  double last_hours = 1e9;
  for (const double target_s : {30, 120, 900}) {
    const Outcome outcome = simulate(delay_policy(target_s), waves(2'000), {.partitions = 48});
    EXPECT_LE(outcome.p99_delay_ms, target_s * 1'000);
    EXPECT_LT(outcome.replica_hours, last_hours);
    last_hours = outcome.replica_hours;
  }
}

TEST(DelayPolicy, HoldsItsTargetInImperfectConditions) {
  struct Case {
    const char* name;
    Workload workload;
    double peak = 1'500;
  };
  const std::vector<Case> cases = {
      {"plain", {.partitions = 48}},
      {"POP", {.rebalance_pause_ms = 0}},
      {"hot partition", {.partitions = 48, .hot_share = 0.1}, 600},
      {"commit steps", {.partitions = 48, .commit_interval_ms = 30'000}},
      {"two scalers", {.partitions = 48, .scaler_replicas = 2}},
      {"restarts", {.partitions = 48, .scaler_restart_ms = 3'600'000}},
      {"slower than configured", {.capacity = 60, .partitions = 48}, 900},
  };
  for (const Case& one : cases) {
    for (const std::optional<double> capacity : {std::optional(100.0), std::optional<double>()}) {
      Policy policy = delay_policy(60, capacity);
      if (one.workload.commit_interval_ms > 0) policy.triggers.front().delay.commit_interval_s = 30;
      const Outcome outcome = simulate(policy, waves(one.peak), one.workload, {.target_ms = 60'000});
      EXPECT_LE(outcome.late_share, 0.01) << one.name << (capacity ? "" : ", learned");
      EXPECT_LT(outcome.replica_hours, (one.workload.hot_share > 0 ? 2.5 : 1.4) * *outcome.floor_replica_hours)
          << one.name << (capacity ? "" : ", learned");
    }
  }
}

TEST(DelayPolicy, ScalesToZeroAndBack) {
  const timeseries::Series load{{{0, 300}, {900'000, 0}, {2'400'000, 300}, {3'600'000, 300}}};
  for (const std::optional<double> capacity : {std::optional(100.0), std::optional<double>()}) {
    const Outcome outcome = simulate(delay_policy(90, capacity, 0), load, {.partitions = 48});
    EXPECT_EQ(outcome.samples.at(2'100 / 15).replicas, 0);
    EXPECT_LE(outcome.worst_age_ms, 90'000);
    EXPECT_LE(outcome.samples.back().replicas, 4);
  }
}

TEST(DelayPolicy, TakesAStepThatIsWithinTheToleranceOfTheHpa) {
  for (const int max : {24, 48}) {
    const Outcome outcome = simulate(delay_policy(60, 100, 22, max), one_rise(1'300), {.partitions = 24});
    EXPECT_EQ(outcome.samples.back().replicas, std::min(max, 25));
    EXPECT_LE(outcome.worst_age_ms, 60'000);
  }
}

TEST(DelayPolicy, ReturnsToTheUsefulSizeUnderASharedLimit) {
  Policy threshold = policy_between(1, 48);
  for (Policy policy : {delay_policy(60), delay_policy(60, std::nullopt), threshold}) {
    const Workload workload{.partitions = 48, .shared_limit = 600};
    scaling::DelayOptions& delay = policy.triggers.front().delay;
    if (delay.target_s) delay.detect_bottleneck = false;
    const Outcome unlimited = simulate(policy, one_rise(1'000), workload);
    EXPECT_GE(unlimited.samples.back().replicas, 24);
    delay.detect_bottleneck = delay.target_s ? std::nullopt : std::optional(true);
    const Outcome limited = simulate(policy, one_rise(1'000), workload);
    EXPECT_THAT(limited.samples.at(1'500 / 15).replicas, testing::AnyOf(6, 7));
    EXPECT_LT(limited.replica_hours, unlimited.replica_hours / 2);
    EXPECT_LT(limited.peak_lag, 1.05 * unlimited.peak_lag);
  }
}

TEST(Simulation, AnIncidentSlowsOrBlocksItsMessages) {
  const auto peak_lag = [](const Incident& incident) {
    return simulate(policy_between(2, 2), steady(160, 600), {.partitions = 4, .incident = incident}).peak_lag;
  };
  EXPECT_NEAR(peak_lag({.start_ms = 100'000, .length_ms = 100'000, .slowdown = 2}), 100 * (160 - 100), 1);
  // The first replica's two partitions need 40 x 3 + 40 of its 100 a second, so 3/8 of their messages stay.
  EXPECT_NEAR(peak_lag({.length_ms = 100'000, .partition_slowdown = 3}), 100 * 80 * 3.0 / 8, 1);
  EXPECT_NEAR(peak_lag({.start_ms = 100'000, .partition_blocked = true}), 500 * 40, 1);
}

TEST(Simulation, ReplicasWarmUpAndLinger) {
  Workload warming{
      .startup_ms = 0, .rebalance_pause_ms = 0, .partitions = 2, .initial_replicas = 1, .warm_up_ms = 100'000};
  EXPECT_NEAR(simulate(policy_between(2, 2), steady(80, 600), warming).peak_lag, 100 * (40 - 25), 1);
  Workload lingering{.rebalance_pause_ms = 0, .partitions = 2, .initial_replicas = 2, .linger_ms = 45'000};
  const Outcome outcome = simulate(policy_between(1, 1), steady(80, 600), lingering, {.target_ms = 30'000});
  EXPECT_NEAR(outcome.peak_lag, 45 * 40, 1);
  EXPECT_THAT(outcome.miss_cause, testing::HasSubstr("leave the group"));
}

TEST(Simulation, CommitStepsShowInTheLagButNotInTheDelay) {
  const Outcome outcome = simulate(policy_between(2, 2), steady(100, 300), {.commit_interval_ms = 30'000});
  EXPECT_EQ(outcome.samples.at(3).lag, 500);
  EXPECT_EQ(outcome.samples.at(4).lag, 2'000);
  EXPECT_EQ(outcome.worst_age_ms, 0);
}

TEST(Simulation, ReportsTheLateShareTheFloorAndTheCause) {
  // Message i waits i / 150 s, so half of the 18,000 wait more than 60 s.
  const timeseries::Series load{{{0, 300}, {60'000, 0}, {360'000, 0}}};
  const Outcome outcome = simulate(policy_between(1, 1), load, {}, {.target_ms = 60'000});
  EXPECT_NEAR(*outcome.late_share, 0.5, 0.01);
  EXPECT_NEAR(*outcome.floor_replica_hours, 0.05, 1e-9);
  EXPECT_THAT(outcome.miss_cause, testing::HasSubstr("raise maxReplicaCount"));
  const auto cause = [](const Policy& policy, const Workload& workload) {
    return simulate(policy, one_rise(1'000), workload, {.target_ms = 30'000}).miss_cause;
  };
  EXPECT_THAT(cause(delay_policy(30), {.startup_ms = 300'000}), testing::HasSubstr("while replicas start"));
  EXPECT_THAT(cause(delay_policy(30), {.partitions = 4}), testing::HasSubstr("add partitions"));
  EXPECT_THAT(cause(delay_policy(30), {.shared_limit = 500}), testing::HasSubstr("shared limit"));
  EXPECT_THAT(cause(policy_between(1, 48, 20'000), {}), testing::HasSubstr("too late"));
  EXPECT_THAT(cause(policy_between(10, 10), {.incident = {.slowdown = 3}}), testing::HasSubstr("messages are slow"));
  EXPECT_THAT(cause(policy_between(10, 10), {.partitions = 10, .incident = {.partition_blocked = true}}),
              testing::HasSubstr("a partition is blocked"));
  EXPECT_EQ(cause(policy_between(10, 10), {}), "");
}

TEST(Simulation, AShortBurstIsNotBlamedOnLimitsThatTheReplicasNeverReach) {
  const timeseries::Series burst{{{0, 50}, {600'000, 3'000}, {605'000, 50}, {1'200'000, 50}}};
  const Outcome outcome = simulate(delay_policy(10, 100, 1, 12), burst, {.partitions = 12}, {.target_ms = 10'000});
  EXPECT_THAT(outcome.miss_cause, testing::HasSubstr("raise minReplicaCount"));
}

TEST(Patterns, RiseFromAFifthOfThePeak) {
  const auto rate_at = [](std::string_view name, std::int64_t minute) {
    const std::vector<timeseries::Point> points = load_pattern(name, 100, std::nullopt).value().points;
    return *std::prev(std::ranges::upper_bound(points, minute * 60'000, {}, &timeseries::Point::at_ms))->value;
  };
  const std::tuple<const char*, std::int64_t, double> cases[] = {
      {"step", 29, 20},   {"step", 30, 100}, {"burst", 4, 20},   {"burst", 5, 100},   {"burst", 10, 20},
      {"burst", 35, 100}, {"daily", 0, 20},  {"daily", 360, 60}, {"daily", 720, 100}, {"daily", 1'080, 60}};
  for (const auto& [name, minute, rate] : cases)
    EXPECT_NEAR(rate_at(name, minute), rate, 1e-9) << name << " at minute " << minute;
}

TEST(Simulation, ThinsTheSamplesOfALongRunButNotItsTotals) {
  const Outcome all = simulate(policy_between(1, 48), waves(1'000), {});
  const Outcome thinned = simulate(policy_between(1, 48), waves(1'000), {}, {.samples_max = 100});
  EXPECT_LE(thinned.samples.size(), 101);
  EXPECT_EQ(thinned.samples.back().at_ms, all.samples.back().at_ms);
  EXPECT_EQ(thinned.replica_hours, all.replica_hours);
}

}  // namespace
}  // namespace gantry::simulator
