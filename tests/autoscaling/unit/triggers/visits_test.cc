#include "triggers/visits.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>
#include <set>
#include <vector>

#include "scaling/job_scaling.h"

namespace gantry::triggers {
namespace {

using namespace std::chrono_literals;
using Duration = Visits::Duration;

constexpr Duration kSomeDay = std::chrono::days(20'000);

// Takes a reading, and begins a visit that is due.
bool is_visited(Visits& visits, const Visits::Reading& reading, std::string_view workload = "shop/billing") {
  if (visits.update(reading, workload)) visits.begin();
  return visits.is_going_on();
}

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
    if (is_visited(visits, {now, period}, group)) {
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
    ASSERT_FALSE(is_visited(visits, {now, kDailyVisit, now % 15min == 0min}));
}

TEST(Visits, EndWhenTheClockIsSetBack) {
  Visits visits;
  EXPECT_FALSE(is_visited(visits, {kSomeDay, kDailyVisit}));
  Duration now = kSomeDay;
  while (!is_visited(visits, {now += 1min, kDailyVisit})) ASSERT_LT(now, kSomeDay + (2 * kDailyVisit));
  EXPECT_FALSE(is_visited(visits, {now - 1h, kDailyVisit}));
}

TEST(Visits, LeaveOutAStandbyWhileItsTopicsHaveMembers) {
  Visits visits;
  Duration now = kSomeDay;
  for (; now < kSomeDay + (3 * kDailyVisit); now += 30s)
    ASSERT_FALSE(is_visited(visits, {.at = now, .period = kDailyVisit, .has_members = true}));
  const Duration left_at = now;
  while (!is_visited(visits, {now += 30s, kDailyVisit})) ASSERT_LE(now, left_at + kDailyVisit);
}

TEST(Visits, OfAWorkloadWithEightGroupsTakeAQuarterOfAnHourEachDay) {
  constexpr int kDays = 10;
  std::vector<Visits> triggers(8);
  Duration runs_until{}, replica_time{};
  for (Duration now = kSomeDay; now < kSomeDay + (kDays * kDailyVisit); now += 30s) {
    const bool is_running = now < runs_until;
    for (Visits& visits : triggers) {
      if (is_visited(visits, {.at = now, .period = kDailyVisit, .has_members = is_running})) runs_until = now + 5min;
    }
    if (now < runs_until) replica_time += 30s;
  }
  EXPECT_NEAR(static_cast<double>(replica_time / kDays / 1s), 15 * 60, 60);
}

TEST(Visits, ThatWereMissedAreSpreadOut) {
  for (const Duration outage : {12h, 60h}) {
    std::vector<Visits> workloads(100);
    std::set<std::size_t> visited;
    std::size_t most_at_once = 0;
    const Duration resumed_at = kSomeDay + 1h + outage;
    for (Duration now = kSomeDay; now < resumed_at + 13h; now = now == kSomeDay + 1h - 30s ? resumed_at : now + 30s) {
      std::size_t running = 0;
      for (std::size_t i = 0; i < workloads.size(); ++i) {
        if (!is_visited(workloads[i], {now, kDailyVisit}, fmt::format("shop/workload-{}", i))) continue;
        ++running;
        if (now >= resumed_at) visited.insert(i);
      }
      most_at_once = std::max(most_at_once, running);
    }
    EXPECT_LE(most_at_once, 8U);
    EXPECT_EQ(visited.size(), workloads.size());
  }
}

TEST(Visits, AreDueOnceWhenAQueueWithoutACommitAppears) {
  const auto starts = [](const std::vector<std::optional<std::size_t>>& counts, bool has_members = false) {
    Visits visits;
    int count = 0;
    Duration now = kSomeDay;
    for (const auto& queues : counts) {
      now += 30s;
      if (!visits.update({now, kDailyVisit, false, has_members, queues}, "shop/billing")) continue;
      visits.begin();
      ++count;
    }
    return count;
  };
  EXPECT_EQ(starts({4, 4, 3}), 0) << "a restart of the scaler starts nothing";
  EXPECT_EQ(starts({4, std::nullopt, 4}), 0) << "nor does a broker that returns";
  EXPECT_EQ(starts({0, 2, 2, 2}), 1);
  EXPECT_EQ(starts({0, 2, 2}, /*has_members=*/true), 0);
}

TEST(Visits, ThatAreSkippedAreNotDueAgainBeforeTheNextOne) {
  Visits visits;
  int checks = 0;
  for (Duration now = kSomeDay; now < kSomeDay + (3 * kDailyVisit); now += 30s) {
    if (visits.update({now, kDailyVisit}, "shop/billing")) {
      visits.skip();
      ++checks;
    }
    ASSERT_FALSE(visits.is_going_on());
  }
  EXPECT_EQ(checks, 3);
}

// KEDA reads the value, and then the activity. A visit can become due at either request.
TEST(Visits, StartOneJobWithEveryStrategy) {
  using enum scaling::JobStrategy;
  for (const scaling::JobStrategy strategy : {default_, custom, accurate, eager}) {
    const scaling::ScaledJobSpec spec{.strategy = strategy,
                                      .custom_running_job_percentage = 0.5,
                                      .triggers = {{"s0", 0, {{"lag", scaling::TargetType::average_value, 10}}}}};
    for (int number = 0; number < 20; ++number) {
      Visits visits;
      const std::string name = fmt::format("shop/job-{}", number);
      const auto read = [&](Duration at, bool is_new_poll) {
        return is_visited(visits, {at, kDailyVisit}, name) && visits.starts_job(is_new_poll);
      };
      std::int64_t jobs = 0;
      for (Duration now = kSomeDay; now < kSomeDay + (3 * kDailyVisit) + 20min; now += 30s) {
        const double value = read(now, true) ? 1 : 0;
        const scaling::TriggerReading reading{.metrics = {{"lag", value}}, .active = read(now + 15s, false)};
        if (reading.active == true) jobs += scaling::decide_jobs(spec, {reading}, {}).create;
      }
      EXPECT_EQ(jobs, 3) << name << ", strategy " << static_cast<int>(strategy);
    }
  }
}

}  // namespace
}  // namespace gantry::triggers
