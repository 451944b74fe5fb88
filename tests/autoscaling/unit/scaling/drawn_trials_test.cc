// A trial with fewer replicas must not harm a group that needs its replicas, and must shrink one that does not.
//
// GANTRY_WORKLOADS=FIRST-LAST chooses other seeds.
#include "drawn_trials.h"

#include <gtest/gtest.h>

namespace gantry::scaling::loop {
namespace {

class Trials : public testing::TestWithParam<size_t> {
 protected:
  static Client client() { return static_cast<Client>(GetParam()); }
};

// The run covers the first trial, and the quarter of an hour in which its failure counts.
TEST_P(Trials, LeaveABusyGroupOnTimeAndAtItsEarlierSize) {
  const auto [first, last] = chosen_seeds(1, 40);
  const double runs = last - first + 1;
  double late_share = 0;
  int missed = 0, grown = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    Scenario scenario = draw_steady_group(seed, client(), 0.5, 0.9);
    scenario.duration = 1'260;
    const Result result = Loop(scenario, Policy::learned, seed).run();
    late_share += result.late_share / runs;
    missed += result.late_share >= 0.01 ? 1 : 0;
    grown += result.peak > scenario.initial ? 1 : 0;
    if (result.late_share >= 0.01 || result.peak > scenario.initial)
      fmt::print("  seed {}: {:.1f} % late, peak {}; {}\n", seed, 100 * result.late_share, result.peak, scenario.about);
  }
  fmt::print("{:.2f} % late; of {} runs, {} are 1 % late and {} grow\n", 100 * late_share, runs, missed, grown);
  EXPECT_LT(late_share, 0.004);
  EXPECT_LE(missed, 0.1 * runs);
  EXPECT_LE(grown, 0.15 * runs);
}

// Release 0.9.0 needs 16 to 18 minutes.
TEST_P(Trials, ShrinkAnOversizedGroup) {
  const auto [first, last] = chosen_seeds(1, 30);
  double mean_s = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    const Scenario scenario = draw_steady_group(seed, client(), 0.02, 0.15);
    const double small = std::ceil(2.5 * scenario.rate(0) / scenario.capacity);
    int small_at_s = scenario.duration;
    Loop(scenario, Policy::learned, seed, [&](int t, int replicas, const Flow&, const MetricReading&) {
      if (replicas <= small) small_at_s = std::min(small_at_s, t);
    }).run();
    mean_s += small_at_s / (last - first + 1.0);
  }
  fmt::print("small after {:.0f} s\n", mean_s);
  EXPECT_LT(mean_s, 1'400);
}

INSTANTIATE_TEST_SUITE_P(Drawn, Trials, testing::Range<size_t>(0, kClientNames.size()),
                         [](const auto& one) { return std::string(kClientNames.at(one.param)); });

}  // namespace
}  // namespace gantry::scaling::loop
