// Judges the delay target's size and status on services whose mechanisms are drawn at random.
//
// GANTRY_WORKLOADS=FIRST-LAST chooses other seeds. To replay one, give it twice: GANTRY_WORKLOADS=17-17.
#include "drawn_services.h"

#include <gtest/gtest.h>

#include "recorded_results.h"

namespace gantry::scaling::loop {
namespace {

TEST(DrawnServices, GrowOnlyWhereThatHelpsAndReportTheTruth) {
  const auto [first, last] = chosen_seeds(1, 120);
  Verdict verdict;
  for (unsigned seed = first; seed <= last; ++seed) verdict.add(seed, ServiceDraw(seed).scenario());
  fmt::print("{}", verdict.text());
  expect_as_recorded("replicas_help", verdict.helped);
  expect_as_recorded("replicas_cannot_help", verdict.limited);
  EXPECT_LE(verdict.helped.cost(), 1.15);
  EXPECT_LE(verdict.helped.mean(verdict.helped.far_off), 0.04);
  EXPECT_LE(verdict.helped.late, verdict.helped.threshold_late / 2);
  EXPECT_LE(verdict.limited.cost(), 1);
  EXPECT_LE(verdict.limited.mean(verdict.limited.far_off), 0.17);  // It also holds on the published seeds.
  EXPECT_LE(verdict.limited.late, verdict.limited.threshold_late);
  EXPECT_LE(verdict.falsely_met, 0.02 * verdict.overdue_readings);
}

TEST(DrawnServices, ASlowdownDuringAScaleOutIsNoLimit) {
  for (const unsigned seed : {220'041, 220'463, 220'540})
    EXPECT_LE(Comparison(ServiceDraw(seed).scenario(), seed).late_excess(), 0) << seed;
}

struct Circumstance {
  const char* name;
  Twist twist;
  unsigned seeds;
  double cost_max;
};

constexpr Circumstance kCircumstances[] = {{"restart_in_incident", Twist::restart_in_incident, 120, 1},
                                           {"pause", Twist::pause, 60, 1.25},
                                           {"hot_queue", Twist::hot_queue, 30, 2},
                                           {"large", Twist::large, 8, 1.7},
                                           {"poll_cost", Twist::poll_cost, 20, 1.4},
                                           {"cooperative", Twist::cooperative, 30, 1},
                                           {"slow_node", Twist::slow_node, 20, 1.4},
                                           {"repeats", Twist::repeats, 20, 1.25},
                                           {"days", Twist::days, 2, 1.15}};

void PrintTo(const Circumstance& one, std::ostream* out) { *out << one.name; }

class Circumstances : public testing::TestWithParam<Circumstance> {};

TEST_P(Circumstances, AreNoLaterThanWithAThreshold) {
  const Circumstance& given = GetParam();
  const auto [first, last] = chosen_seeds(1, given.seeds);
  Tally tally;
  for (unsigned seed = first; seed <= last; ++seed) {
    const Scenario scenario = ServiceDraw(seed, given.twist).scenario();
    const bool lacks_incident = given.twist == Twist::restart_in_incident && scenario.fixed_size == 0;
    if (!lacks_incident) tally.add(seed, scenario, Comparison(scenario, seed));
  }
  fmt::print("{}: {}\n", given.name, tally.text());
  expect_as_recorded(given.name, tally);
  EXPECT_LE(tally.cost(), given.cost_max);
  EXPECT_LE(tally.late, tally.threshold_late);
}

INSTANTIATE_TEST_SUITE_P(Drawn, Circumstances, testing::ValuesIn(kCircumstances),
                         [](const auto& one) { return std::string(one.param.name); });

}  // namespace
}  // namespace gantry::scaling::loop
