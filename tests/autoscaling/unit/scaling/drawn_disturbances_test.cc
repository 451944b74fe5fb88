// With the short window that `gantry init` writes, no wrong or missing reading may shrink a busy workload.
//
// GANTRY_WORKLOADS=FIRST-LAST chooses other seeds.
#include "drawn_disturbances.h"

#include <gtest/gtest.h>

#include "named_workloads.h"

namespace gantry::scaling::loop {
namespace {

// The mean late share of release 0.10.0 with the default window, in percent, on the default seeds.
constexpr std::array kLateBefore{0.0, 0.0, 0.0, 0.0, 0.0, 0.0, 0.0, 1.53, 0.21, 0.31};
constexpr double kRoundingPercent = 0.05;

class Disturbances : public testing::TestWithParam<size_t> {};

TEST_P(Disturbances, ShrinkNoBusyWorkloadAndMakeItNoLaterThanTheDefaultWindowDid) {
  const auto [first, last] = chosen_seeds(1, 40);
  double late_percent = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    const Disturbed one = draw_disturbed(static_cast<Disturbance>(GetParam()), seed);
    const Result result = Loop(one.scenario, one.policy, seed).run();
    EXPECT_FALSE(has_shrunk(one, result, seed)) << "seed " << seed << ": " << one.scenario.about;
    late_percent += 100 * result.late_share / (last - first + 1);
  }
  fmt::print("{}: {:.2f} % late\n", kDisturbanceNames.at(GetParam()), late_percent);
  EXPECT_LE(late_percent, kLateBefore.at(GetParam()) + kRoundingPercent);
}

INSTANTIATE_TEST_SUITE_P(Drawn, Disturbances, testing::Range<size_t>(0, kDisturbanceNames.size()),
                         [](const auto& one) { return std::string(kDisturbanceNames.at(one.param)); });

TEST(DrawnDisturbances, AShorterWindowAdoptsAMissingPodOfARollout) {
  for (const int window_s : {0, kDelayTargetWindowSeconds - 15}) {
    int shrunk = 0;
    for (unsigned seed = 1; seed <= 40; ++seed) {
      Disturbed one = draw_disturbed(Disturbance::rollout, seed);
      one.scenario.init_window = one.twin.init_window = window_s;
      shrunk += has_shrunk(one, Loop(one.scenario, one.policy, seed).run(), seed) ? 1 : 0;
    }
    fmt::print("with a window of {} s, {} of 40 rollouts lose a replica\n", window_s, shrunk);
    EXPECT_GT(shrunk, 0) << window_s;
  }
}

// A reading with outdated offsets shows a group that seems to be behind. That must not put off the trials for good.
TEST(DrawnDisturbances, AShortSlowdownLeavesNoLastingCostIfReadingsAreUneven) {
  constexpr int kNeededMax = 8;  // twice the size that keeps up
  const auto [first, last] = chosen_seeds(1, 30);
  unsigned grown = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    Random random(seed);
    const int start = 200 + random.below(1'600);
    Scenario scenario = installed({.duration = start + 2'400, .handling = slow_between(start, start + 150, 0.4)});
    scenario.rate = constant(26 + random.below(12));
    scenario.knows_workload = true;
    scenario.time_error_s = 1;
    scenario.repeated_share = 0.3;
    scenario.has_init_behavior = seed % 2 == 0;
    const Result result = Loop(scenario, Policy::learned, seed).run();
    grown += result.peak > kNeededMax ? 1 : 0;
    EXPECT_LE(result.last, kNeededMax) << "seed " << seed;
  }
  EXPECT_GT(2 * grown, last - first + 1) << "most slowdowns must make the workload grow, or this shows nothing";
}

}  // namespace
}  // namespace gantry::scaling::loop
