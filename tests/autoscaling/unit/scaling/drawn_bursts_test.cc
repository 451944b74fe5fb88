// Compares the delay target on bursts with the smallest fixed size that hindsight shows to be on time.
//
// GANTRY_WORKLOADS=FIRST-LAST chooses other seeds, for which nothing is recorded.
#include "drawn_bursts.h"

#include <gtest/gtest.h>

namespace gantry::scaling::loop {
namespace {

struct BurstFamily {
  const char* name;
  Bursts kind;
  bool is_kafka;
  double cost_max;  // as a geometric mean
  int missed_max;   // runs with over 1 % of late messages
};

constexpr BurstFamily kBurstFamilies[] = {
    {"periodic_rocketmq", Bursts::periodic, false, 1.05, 2}, {"periodic_kafka", Bursts::periodic, true, 1.2, 4},
    {"on_off_rocketmq", Bursts::on_off, false, 0.9, 1},      {"on_off_kafka", Bursts::on_off, true, 1.05, 3},
    {"spiky_rocketmq", Bursts::spiky, false, 0.65, 1},       {"spiky_kafka", Bursts::spiky, true, 0.87, 11},
    {"hourly_rocketmq", Bursts::hourly, false, 0.58, 1},     {"hourly_kafka", Bursts::hourly, true, 1.15, 4}};

void PrintTo(const BurstFamily& one, std::ostream* out) { *out << one.name; }

class BurstLoads : public testing::TestWithParam<BurstFamily> {};

TEST_P(BurstLoads, AreNoDearerAndNoLaterThanRecorded) {
  const BurstFamily& family = GetParam();
  const auto [first, last] = chosen_seeds(1, 40);
  double log_cost = 0;
  int runs = 0, missed = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    if ((seed % 4 < 2) != family.is_kafka) continue;
    const Scenario scenario = draw_bursts(family.kind, seed);
    const Result result = Loop(scenario, seed % 4 == 1 ? Policy::configured : Policy::learned, seed).run();
    const double cost = result.replica_hours / (scenario.fixed_size * scenario.duration / static_cast<double>(kHour));
    ++runs;
    log_cost += std::log(cost);
    missed += result.late_share > 0.01 ? 1 : 0;
    if (result.late_share > 0.01)
      fmt::print("  seed {}: cost {:.2f}, {:.1f} % late; {}\n", seed, cost, 100 * result.late_share, scenario.about);
  }
  const double cost = std::exp(log_cost / runs);
  fmt::print("bursts {}: cost {:.3f}, and {} of {} runs are over 1 % late\n", family.name, cost, missed, runs);
  if (std::getenv("GANTRY_WORKLOADS") != nullptr) return;
  EXPECT_LE(cost, family.cost_max);
  EXPECT_LE(missed, family.missed_max);
}

INSTANTIATE_TEST_SUITE_P(Drawn, BurstLoads, testing::ValuesIn(kBurstFamilies),
                         [](const auto& one) { return std::string(one.param.name); });

// Twelve partitions get 42 records a second for 30 s in every five minutes. Four replicas are just on time.
TEST(PeriodicBatch, SettlesAtTheSmallestSizeThatIsOnTime) {
  for (const bool is_kafka : {false, true}) {
    for (const Policy policy : {Policy::configured, Policy::learned}) {
      Scenario scenario{.queues = 12, .capacity = 5, .duration = 4 * kHour, .initial = 6, .knows_workload = true};
      scenario.rate = [](int t) { return t % 300 >= 270 ? 42 : 2; };
      scenario.is_round_robin = true;
      scenario.states_options = false;
      scenario.in_turns = scenario.awaits_polls = is_kafka;
      const Result result = Loop(scenario, policy, 1).run();
      EXPECT_LE(result.replica_hours / 4, 1.1 * 4) << is_kafka;
      EXPECT_LE(result.late_share, 0.01) << is_kafka;
      EXPECT_LE(result.changed_s, 1'300) << is_kafka;
    }
  }
}

// A measurement that included the rebalance would show less throughput at the larger size.
TEST(DrawnBursts, AKafkaRebalanceUnderABacklogIsNoBottleneck) {
  for (const auto& [kind, seed] : {std::pair{Bursts::hourly, 16U}, {Bursts::on_off, 32U}, {Bursts::periodic, 28U}})
    EXPECT_EQ(Loop(draw_bursts(kind, seed), Policy::learned, seed).run().held_readings, 0) << seed;
}

}  // namespace
}  // namespace gantry::scaling::loop
