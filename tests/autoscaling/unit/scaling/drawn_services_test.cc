// Judges the delay target's size and status on services whose mechanisms are drawn at random.
//
// GANTRY_WORKLOADS=FIRST-LAST chooses other seeds. To replay one, give it twice: GANTRY_WORKLOADS=17-17.
#include "drawn_services.h"

#include <gtest/gtest.h>

namespace gantry::scaling::loop {
namespace {

TEST(DrawnServices, GrowOnlyWhereThatHelpsAndReportTheTruth) {
  const auto [first, last] = chosen_seeds(1, 120);
  Verdict verdict;
  for (unsigned seed = first; seed <= last; ++seed) {
    const Scenario scenario = ServiceDraw(seed).scenario();
    const Comparison compared(scenario, seed);
    verdict.add(scenario, compared);
    if (first == last || (compared.is_far_off() && scenario.hidden_cache == 0))
      fmt::print("seed {}: {}; {}\n", seed, compared.text(), scenario.about);
  }
  fmt::print("{}", verdict.text());
  EXPECT_GE(verdict.helped.passed / verdict.helped.runs, 0.8);
  EXPECT_LE(verdict.helped.far_off / verdict.helped.runs, 0.04);
  EXPECT_LT(verdict.helped.late, verdict.helped.threshold_late / 2);
  EXPECT_LE(verdict.limited.cost(), 1.05);
  EXPECT_LT(verdict.limited.late, verdict.limited.threshold_late);
  EXPECT_LE(verdict.falsely_met, 0.02 * verdict.overdue_readings);
}

}  // namespace
}  // namespace gantry::scaling::loop
