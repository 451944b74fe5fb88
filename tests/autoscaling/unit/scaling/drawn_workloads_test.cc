// Compares the delay target with a threshold on workloads that are drawn at random.
//
// GANTRY_WORKLOADS=FIRST-LAST chooses other seeds. To replay one, give it twice: GANTRY_WORKLOADS=17-17.
#include "drawn_workloads.h"

#include <gtest/gtest.h>

#include "recorded_results.h"

namespace gantry::scaling::loop {
namespace {

TEST(DrawnWorkloads, AreOnTimeAtAboutTheCostOfAThreshold) {
  const auto [first, last] = chosen_seeds(1'001, 1'100);
  Tally tally;
  double on_time = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    const Scenario scenario = draw_workload(seed);
    const Comparison compared(scenario, seed);
    tally.add(seed, scenario, compared);
    on_time += compared.ours.late_share <= 0.01 ? 1 : 0;
  }
  fmt::print("{} on time of {}\n", on_time, tally.text());
  expect_as_recorded("ordinary", tally);
  EXPECT_LE(tally.mean(tally.far_off), 0.01);
  EXPECT_GE(tally.mean(on_time), 0.95);
  EXPECT_LE(tally.late, tally.threshold_late / 2);
  EXPECT_LE(tally.cost(), 1.1);
}

}  // namespace
}  // namespace gantry::scaling::loop
