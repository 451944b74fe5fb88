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

struct TrialHarm {
  double late_share = 0;    // the mean
  double missed_share = 0;  // of the runs
  double grown_share = 0;   // the same
};

// A run covers the first trial, and the quarter of an hour in which its failure counts.
TrialHarm harm_to_busy_groups(Client client, int stated_commit_s) {
  const auto [first, last] = chosen_seeds(1, 40);
  const double runs = last - first + 1;
  double late_share = 0;
  int missed = 0, grown = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    Scenario scenario = draw_steady_group(seed, client, 0.5, 0.9);
    scenario.duration = 1'260;
    scenario.stated_commit = stated_commit_s;
    const Result result = Loop(scenario, Policy::learned, seed).run();
    late_share += result.late_share / runs;
    missed += result.late_share >= 0.01 ? 1 : 0;
    grown += result.peak > scenario.initial ? 1 : 0;
    if (result.late_share >= 0.01 || result.peak > scenario.initial)
      fmt::print("  seed {}: {:.1f} % late, peak {}; {}\n", seed, 100 * result.late_share, result.peak, scenario.about);
  }
  fmt::print("{:.2f} % late; of {} runs, {} are 1 % late and {} grow\n", 100 * late_share, runs, missed, grown);
  return {late_share, missed / runs, grown / runs};
}

TEST_P(Trials, LeaveABusyGroupOnTimeAndAtItsEarlierSize) {
  const TrialHarm harm = harm_to_busy_groups(client(), 5);
  EXPECT_LT(harm.late_share, 0.004);
  EXPECT_LE(harm.missed_share, 0.1);
  EXPECT_LE(harm.grown_share, 0.15);
}

// A Kafka trigger assumes a commit every 30 s. Waiting for two of them would make 5 % of the records late.
TEST(DrawnTrials, EndEarlyAlsoIfTheTriggerAssumesRareCommits) {
  for (const Client client : {Client::kafka, Client::kafka_polls}) {
    const TrialHarm harm = harm_to_busy_groups(client, 30);
    EXPECT_LT(harm.late_share, 0.015);
    EXPECT_LE(harm.grown_share, 0.15);
  }
}

double mean_time_to_shrink_s(Client client, int commit_s, int stated_commit_s) {
  const auto [first, last] = chosen_seeds(1, 30);
  double mean_s = 0;
  for (unsigned seed = first; seed <= last; ++seed) {
    Scenario scenario = draw_steady_group(seed, client, 0.02, 0.15);
    scenario.commit = commit_s;
    scenario.stated_commit = stated_commit_s;
    const double small = std::ceil(2.5 * scenario.rate(0) / scenario.capacity);
    int small_at_s = scenario.duration;
    Loop(scenario, Policy::learned, seed, [&](int t, int replicas, const Flow&, const MetricReading&) {
      if (replicas <= small) small_at_s = std::min(small_at_s, t);
    }).run();
    mean_s += small_at_s / (last - first + 1.0);
  }
  fmt::print("small after {:.0f} s\n", mean_s);
  return mean_s;
}

// Release 0.9.0 needs 16 to 18 minutes.
TEST_P(Trials, ShrinkAnOversizedGroup) { EXPECT_LT(mean_time_to_shrink_s(client(), 5, 5), 1'400); }

// The wait for a rare commit must not look like the start of a backlog.
TEST(DrawnTrials, ShrinkAnOversizedKafkaGroupAtAnyCommitInterval) {
  for (const int commit_s : {5, 30}) EXPECT_LT(mean_time_to_shrink_s(Client::kafka, commit_s, 30), 1'400) << commit_s;
}

INSTANTIATE_TEST_SUITE_P(Drawn, Trials, testing::Range<size_t>(0, kClientNames.size()),
                         [](const auto& one) { return std::string(kClientNames.at(one.param)); });

}  // namespace
}  // namespace gantry::scaling::loop
