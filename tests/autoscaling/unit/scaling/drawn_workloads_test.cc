// Compares the delay target with a threshold on workloads that are drawn at random.
//
// GANTRY_WORKLOADS=FIRST-LAST chooses other seeds. To replay one, give it twice: GANTRY_WORKLOADS=17-17.
#include "drawn_workloads.h"

#include <gtest/gtest.h>

namespace gantry::scaling::loop {
namespace {

TEST(DrawnWorkloads, AreOnTimeAtAboutTheCostOfAThreshold) {
  const auto [first, last] = chosen_seeds(1'001, 1'100);
  double count = 0, passed = 0, far_off = 0, on_time = 0, log_cost = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    const Scenario scenario = draw_workload(seed);
    const Comparison compared(scenario, seed);
    ++count;
    passed += compared.passes() ? 1 : 0;
    far_off += compared.is_far_off() ? 1 : 0;
    on_time += compared.ours.late_share <= 0.01 ? 1 : 0;
    log_cost += std::log(compared.cost());
    if (compared.passes() && first != last) continue;
    fmt::print("seed {}: {}; {}\n", seed, compared.text(), scenario.about);
  }
  const double cost = std::exp(log_cost / count);
  fmt::print("{} workloads: {} pass, {} far off, {} on time, cost {:.2f}\n", count, passed, far_off, on_time, cost);
  EXPECT_GE(passed / count, 0.93);
  EXPECT_LE(far_off / count, 0.01);
  EXPECT_GE(on_time / count, 0.95);
  EXPECT_LE(cost, 1.1);
}

}  // namespace
}  // namespace gantry::scaling::loop
