// After a routine event, a workload must return to the size of its undisturbed twin, and be no later.
//
// GANTRY_WORKLOADS=FIRST-LAST chooses other seeds. To replay one, give it twice: GANTRY_WORKLOADS=17-17.
#include "drawn_events.h"

#include <gtest/gtest.h>

namespace gantry::scaling::loop {
namespace {

constexpr size_t kFiveEvents = kEventNames.size();

// Five events are all of one kind, or each of any.
std::vector<Event> draw_events(size_t kind, unsigned seed) {
  if (kind != kFiveEvents) return {static_cast<Event>(kind)};
  Random random(seed);
  const auto any = [&random] { return static_cast<Event>(random.below(kEventNames.size())); };
  const bool are_alike = random.chance(0.5);
  std::vector<Event> events(5, any());
  if (!are_alike) std::ranges::generate(events, any);
  return events;
}

class Events : public testing::TestWithParam<std::tuple<size_t, Policy>> {};

TEST_P(Events, LeaveNoTraceAfterThirtyMinutes) {
  const auto [kind, policy] = GetParam();
  const auto [first, last] = chosen_seeds(1, policy == Policy::learned && kind != kFiveEvents ? 18 : 9);
  double worst = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    const Twins twins = draw_twins(seed, draw_events(kind, seed));
    const Aftermath after(twins, policy, seed);
    worst = std::max(worst, after.ours.replica_hours / after.twin.replica_hours);
    EXPECT_FALSE(after.is_dearer() || after.is_later())
        << "seed " << seed << ": " << after.text() << "; " << twins.disturbed.about;
  }
  fmt::print("the worst run costs {:.2f} times its twin\n", worst);
}

std::string event_and_policy(const testing::TestParamInfo<Events::ParamType>& info) {
  constexpr std::array kPolicies{"configured", "learned", "threshold"};
  const auto [kind, policy] = info.param;
  return fmt::format("{}_{}", kind == kFiveEvents ? "five" : kEventNames.at(kind),
                     kPolicies.at(static_cast<size_t>(policy)));
}

INSTANTIATE_TEST_SUITE_P(Drawn, Events,
                         testing::Combine(testing::Range<size_t>(0, kFiveEvents + 1),
                                          testing::Values(Policy::configured, Policy::learned, Policy::threshold)),
                         event_and_policy);

TEST(RollingUpdate, AddsAtMostOneReplicaToTwelve) {
  for (const bool is_silent : {false, true}) {
    Scenario scenario{.capacity = 2, .duration = 4'500, .initial = 12, .rate = [](int) { return 10; }};
    scenario.knows_workload = scenario.in_turns = true;
    scenario.minimum = 12;
    scenario.surge = 1;
    scenario.ready_after = 30;
    scenario.deploys = {300, 1'100, 1'900, 2'700, 3'500};
    if (is_silent) scenario.is_incomplete = [](int t) { return t >= 300 && t % 400 < 330; };
    for (const Policy policy : {Policy::learned, Policy::threshold})
      EXPECT_LE(Loop(scenario, policy, 1).run().peak, 13) << is_silent;
  }
}

// Each eager rebalance waits for the longest poll, so a backlog makes the next one longer.
TEST(RollingUpdate, GrowsBeforeItsRebalancesMakeRecordsLate) {
  Scenario scenario{.capacity = 1, .duration = 1'140, .startup = 3, .initial = 12, .rate = [](int) { return 10; }};
  scenario.knows_workload = scenario.in_turns = scenario.awaits_polls = scenario.is_from_init = true;
  scenario.states_options = false;
  scenario.minimum = 12;
  scenario.surge = 1;
  scenario.ready_after = 30;
  scenario.deploys = {240};
  for (unsigned seed = 1; seed <= 20; ++seed)
    EXPECT_LE(Loop(scenario, Policy::learned, seed).run().late_share, 0.02) << seed;
  scenario.capacity = 2;
  for (unsigned seed = 1; seed <= 20; ++seed) EXPECT_LE(Loop(scenario, Policy::learned, seed).run().peak, 13) << seed;
}

TEST(Pauses, AddNoReplicaToAFastStreamsApplication) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    Scenario scenario = streams_application(1e-4);
    scenario.commit = 1;  // exactly-once
    scenario.rate = even_rise(10, 130, 930, 900);
    scenario.is_paused = [first = 240 + static_cast<int>(seed), seconds = 20 + static_cast<int>(seed) % 10](
                             int t, const Pod&) { return t >= first && t < 900 && (t - first) % 92 < seconds; };
    EXPECT_EQ(Loop(scenario, Policy::learned, seed).run().peak, 1) << seed;
  }
}

}  // namespace
}  // namespace gantry::scaling::loop
