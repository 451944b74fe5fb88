// An object without the behavior of `gantry init` has the HPA's window of five minutes. It costs more, but must be no
// later.
#include <gtest/gtest.h>

#include "drawn_families.h"
#include "named_workloads.h"
#include "recorded_results.h"

namespace gantry::scaling::loop {
namespace {

double late_share_with_default_window(Scenario scenario, Policy policy, unsigned seed) {
  scenario.has_init_behavior = false;
  return Loop(scenario, policy, seed).run().late_share;
}

class NamedWithDefaultWindow : public testing::TestWithParam<size_t> {};

TEST_P(NamedWithDefaultWindow, MeetsTheTarget) {
  constexpr unsigned kSeeds = 5;
  Case one = kCases[GetParam()];
  one.scenario.knows_workload = true;  // The scaler reads the window, as with the chart.
  for (const Policy policy : {Policy::configured, Policy::learned}) {
    double late_share = 0;
    for (unsigned seed = 1; seed <= kSeeds; ++seed)
      late_share += late_share_with_default_window(one.scenario, policy, seed) / kSeeds;
    EXPECT_LE(late_share, one.late_max) << (policy == Policy::learned ? "learned" : "configured");
  }
}

INSTANTIATE_TEST_SUITE_P(ScenariosLong, NamedWithDefaultWindow, testing::Range<size_t>(0, kCases.size()),
                         [](const auto& one) { return kCases[one.param].name; });

class FamilyWithDefaultWindow : public testing::TestWithParam<size_t> {};

TEST_P(FamilyWithDefaultWindow, IsNoLaterThanRecorded) {
  const Family family = all_families().at(GetParam());
  double late_percent = 0;
  for (unsigned seed = 1; seed <= family.seeds; ++seed)
    late_percent += 100 * late_share_with_default_window(family.draw(seed), Policy::learned, seed) / family.seeds;
  EXPECT_LE(late_percent, allowed_result(family.name).late_percent);
}

INSTANTIATE_TEST_SUITE_P(Drawn, FamilyWithDefaultWindow, testing::Range<size_t>(0, all_families().size()),
                         [](const auto& one) { return all_families().at(one.param).name; });

}  // namespace
}  // namespace gantry::scaling::loop
