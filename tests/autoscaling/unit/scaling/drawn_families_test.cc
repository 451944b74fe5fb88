// Prints the cost and the late share of each family of workloads, and compares them with the recorded ones.
//
// GANTRY_WORKLOADS=FIRST-LAST chooses other seeds, for which nothing is recorded.
#include "drawn_families.h"

#include <gtest/gtest.h>

#include "recorded_results.h"

namespace gantry::scaling::loop {
namespace {

class Families : public testing::TestWithParam<size_t> {};

TEST_P(Families, AreNoDearerAndNoLaterThanRecorded) {
  const Family family = all_families().at(GetParam());
  const auto [first, last] = chosen_seeds(1, family.seeds);
  Tally tally;
  for (unsigned seed = first; seed <= last; ++seed) {
    const Scenario scenario = family.draw(seed);
    tally.add(seed, scenario, Comparison(scenario, seed));
  }
  expect_as_recorded(family.name, tally);
  fmt::print("  {}\n", tally.text());
}

INSTANTIATE_TEST_SUITE_P(Drawn, Families, testing::Range<size_t>(0, all_families().size()),
                         [](const auto& one) { return all_families().at(one.param).name; });

}  // namespace
}  // namespace gantry::scaling::loop
