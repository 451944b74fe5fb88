#include "triggers/visits.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>
#include <set>
#include <vector>

namespace gantry::triggers {
namespace {

using namespace std::chrono_literals;
using Duration = Visits::Duration;

constexpr Duration kSomeDay = std::chrono::days(20'000);

struct IdleRun {
  std::vector<Duration> starts;  // Of the replica.
  Duration replica_time{};
  Duration longest_sleep{};
};

// An idle workload under KEDA's default cooldown. The scaler restarts at each of `restarts`.
IdleRun stay_idle(const std::string& group, Duration period, Duration length, Duration poll,
                  const std::set<Duration>& restarts = {}) {
  IdleRun run;
  Visits visits;
  Duration runs_until = kSomeDay;
  for (Duration now = kSomeDay; now < kSomeDay + length; now += poll) {
    if (restarts.lower_bound(now - poll) != restarts.lower_bound(now)) visits = Visits();
    if (visits.update(false, group, period, now)) {
      if (now > runs_until) run.starts.push_back(now);
      runs_until = now + 5min;
    }
    if (now < runs_until) run.replica_time += poll;
    run.longest_sleep = std::max(run.longest_sleep, now - runs_until);
  }
  return run;
}

TEST(Visits, ComeDailyAndCostAtMostTwoPercentOfAReplica) {
  constexpr Duration kMonth = std::chrono::days(30);
  std::set<std::int64_t> hours;
  for (int number = 0; number < 40; ++number) {
    const IdleRun run = stay_idle(fmt::format("group-{}", number), kDailyVisit, kMonth, 30s);
    EXPECT_NEAR(static_cast<double>(run.starts.size()), 30, 1) << number;
    EXPECT_LE(run.longest_sleep, kDailyVisit) << number;
    EXPECT_LE(run.replica_time, kMonth / 50) << number;
    hours.insert(run.starts.back() % kDailyVisit / 1h);
  }
  EXPECT_GE(hours.size(), 12U) << "groups take turns";
}

TEST(Visits, RenewTheOffsetsThroughSlowPollsAndRestarts) {
  for (std::uint32_t seed = 0; seed < 200; ++seed) {
    std::mt19937 draw(seed);
    const Duration retention = std::chrono::hours(1 + (draw() % 72));
    const Duration poll = std::chrono::seconds(10 + (draw() % 300));
    std::set<Duration> restarts;
    for (int i = 0; i < 10; ++i) restarts.insert(kSomeDay + (retention * i) + (retention * (draw() % 100) / 100));
    const IdleRun run = stay_idle(std::to_string(seed), retention / 3, 10 * retention, poll, restarts);
    EXPECT_LT(run.longest_sleep, retention) << "seed " << seed;
  }
}

TEST(Visits, LeaveOutAWorkloadThatRunsEveryFewMinutes) {
  Visits visits;
  for (Duration now = kSomeDay; now < kSomeDay + (3 * kDailyVisit); now += 30s)
    ASSERT_FALSE(visits.update(now % 15min == 0min, "billing", kDailyVisit, now));
}

TEST(Visits, EndWhenTheClockIsSetBack) {
  Visits visits;
  EXPECT_FALSE(visits.update(false, "billing", kDailyVisit, kSomeDay));
  EXPECT_TRUE(visits.update(false, "billing", kDailyVisit, kSomeDay + kDailyVisit));
  EXPECT_FALSE(visits.update(false, "billing", kDailyVisit, kSomeDay + 1min));
}

}  // namespace
}  // namespace gantry::triggers
