// Seeded properties of the conversion. SEEDS=5000 runs more seeds, and SEEDS=17-17 replays one.
#include "sim/seeds.h"
#include "unit/pull_via_pop/simulation.h"

namespace gantry::pull_via_pop {
namespace {

void simulate(const Scenario& scenario, std::uint64_t seed_count,
              const std::function<void(const Simulation&)>& check = nullptr) {
  const sim::Seeds seeds = sim::seeds(seed_count);
  for (std::uint64_t seed = seeds.first; seed <= seeds.last && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    Simulation simulation(scenario, seed);
    simulation.run();
    if (check) check(simulation);
  }
}

TEST(Conversion, LosesNothingUnderFaults) { simulate({.threads = 3, .work_ms = 800, .faults_until_ms = 20'000}, 25); }

TEST(Conversion, LosesNothingUnderFaultsWithTimerCommits) {
  simulate({.work_ms = 400, .timer_commits = true, .faults_until_ms = 20'000}, 25);
}

TEST(Conversion, KeepsOrderUnderFaults) { simulate({.messages = 20, .orderly = true, .faults_until_ms = 40'000}, 25); }

TEST(Conversion, RepeatsNoOrderedMessageWhenConnectionsAndProxiesFail) {
  const Scenario scenario{
      .messages = 20, .work_ms = 1'000, .first_message_ms = 30'000, .orderly = true, .resets_until_ms = 60'000};
  simulate(scenario, 25, [](const Simulation& run) { EXPECT_EQ(run.started_ms.size(), 40u); });
}

TEST(Conversion, AnIdleConsumerWaitsOnceForAllQueues) {
  simulate({.clients = 1, .threads = 20, .queues = 64, .messages = 3, .arrival_ms = 100'000}, 2,
           [](const Simulation& run) {
             EXPECT_LT(run.idle_requests, 2 * 64 + 2 * 100);  // Each queue's start, and then two a second.
             EXPECT_EQ(run.completed_ms.size(), 192u);
           });
}

TEST(Conversion, RepeatsNothingInHandOvers) {
  const Scenario scenarios[] = {
      {.threads = 3, .work_ms = 800, .first_message_ms = 8'000, .restarts_until_ms = 20'000},
      {.work_ms = 400, .timer_commits = true, .restarts_until_ms = 20'000},
      {.work_ms = 300, .orderly = true, .restarts_until_ms = 20'000},
  };
  for (const Scenario& scenario : scenarios) {
    simulate(scenario, 25, [](const Simulation& run) {
      EXPECT_GT(run.hand_overs, 0);
      EXPECT_EQ(run.completed_ms.size(), 80u);
    });
  }
}

TEST(Conversion, KeepsEightConsumersOnTwoQueuesEquallyBusy) {
  for (const bool timer_commits : {false, true}) {
    simulate({.clients = 8, .messages = 400, .timer_commits = timer_commits}, 2, [](const Simulation& run) {
      for (const int share : run.shares) EXPECT_NEAR(share, 100, 20);
      EXPECT_EQ(run.completed_ms.size(), 800u);
      EXPECT_LT(run.completed_ms.back(), 5'000);  // The work alone takes 4 s.
    });
  }
}

TEST(Conversion, StartsABurstOnIdleHandlersWithinASecond) {
  const sim::Seeds seeds = sim::seeds(25);
  for (std::uint64_t seed = seeds.first; seed <= seeds.last && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    std::mt19937_64 random(seed);
    const auto up_to = [&](int most) { return 1 + static_cast<int>(random() % most); };
    Scenario scenario{.threads = up_to(4), .queues = up_to(16), .messages = up_to(3), .work_ms = 6'000};
    scenario.clients = (scenario.queues * scenario.messages - 1) / scenario.threads + 1;
    scenario.timer_commits = up_to(2) == 1;
    scenario.arrival_ms = 1'000 + up_to(10'000);
    Simulation run(scenario, seed);
    run.run();
    EXPECT_LE(run.most_held, static_cast<std::size_t>(scenario.threads));
    EXPECT_LT(run.started_ms.back() - scenario.arrival_ms, 1'000);
  }
}

TEST(Conversion, KeepsOneHandlerBusyWithoutPrefetchingLongJobs) {
  for (const bool timer_commits : {false, true}) {
    const Scenario scenario{.clients = 1, .messages = 20, .work_ms = 3'000, .timer_commits = timer_commits};
    simulate(scenario, 10, [](const Simulation& run) {
      EXPECT_EQ(run.most_held, 1u);
      std::int64_t idle_ms = 0;
      for (std::size_t job = 1; job < run.started_ms.size(); ++job)
        idle_ms += run.started_ms[job] - run.completed_ms[job - 1];
      EXPECT_LT(idle_ms, run.completed_ms.back() / 20);
    });
  }
}

TEST(Conversion, RenewsASlowMessageAndKeepsDeliveringBehindIt) {
  const Scenario scenario{.clients = 1, .threads = 4, .queues = 1, .messages = 200, .first_message_ms = 30'000};
  simulate(scenario, 2, [](const Simulation& run) {
    ASSERT_EQ(run.completed_ms.size(), 200u);
    EXPECT_LT(run.completed_ms[198], 5'000);
  });
}

TEST(Conversion, AcknowledgesNothingUnfinishedBehindSlowMessages) {
  const sim::Seeds seeds = sim::seeds(60);
  for (std::uint64_t seed = seeds.first; seed <= seeds.last && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    std::mt19937_64 random(seed);
    const auto up_to = [&](int most) { return 1 + static_cast<int>(random() % most); };
    Scenario scenario{.clients = up_to(3), .threads = 5 + up_to(15), .queues = up_to(2), .messages = 400};
    scenario.work_ms = up_to(400);
    scenario.client_delay_ms = up_to(300);
    scenario.slow_ms = 3'000 + up_to(20'000);
    for (int count = up_to(4); count > 0; --count) scenario.slow_offsets.insert(up_to(200));
    for (std::int64_t* until_ms : {&scenario.faults_until_ms, &scenario.resets_until_ms, &scenario.drops_until_ms})
      *until_ms = up_to(3) == 1 ? 30'000 : 0;
    Simulation(scenario, seed).run();
  }
}

TEST(Conversion, RenewalsBehindSlowMessagesDoNotGrowWithTheirTime) {
  for (const std::set<std::int64_t>& slow : {std::set<std::int64_t>{0}, {0, 1'500}, {0, 1, 2, 3}}) {
    const Scenario scenario{
        .clients = 1, .threads = 20, .queues = 1, .messages = 8'000, .work_ms = 10, .slow_offsets = slow};
    simulate(scenario, 1, [&](const Simulation& run) {
      ASSERT_EQ(run.completed_ms.size(), 8'000u);
      EXPECT_LT(run.completed_ms[7'999 - slow.size()], 30'000);
      EXPECT_LT(run.renewals, 2'000);  // To hold them all would take 160,000.
      EXPECT_TRUE(run.warnings.empty());
    });
  }
}

TEST(Conversion, WithoutAProofOnlyTheSlowQueuePauses) {
  Scenario scenario{.clients = 1, .threads = 40, .messages = 5'000, .work_ms = 100, .slow_ms = 60'000};
  for (std::int64_t offset = 0; offset < 5'000; offset += 250) scenario.slow_offsets.insert(offset);
  simulate(scenario, 1, [](const Simulation& run) {
    const auto early = std::ranges::lower_bound(run.completed_ms, 60'000) - run.completed_ms.begin();
    EXPECT_NEAR(static_cast<double>(early), 5'000 + 2'750, 300);
    EXPECT_EQ(run.completed_ms.size(), 10'000u);
    EXPECT_EQ(run.warnings.size(), 1u);
  });
}

TEST(Conversion, AcknowledgesInBatchesWhereTheBrokerKeepsThem) {
  Scenario scenario{.clients = 1, .threads = 20, .messages = 1'000, .work_ms = 2};
  simulate(scenario, 1, [](const Simulation& run) { EXPECT_LT(run.ack_requests, 50); });
  const std::function<void(FakeBroker&)> others[] = {
      [](FakeBroker& broker) { broker.version = wire::kVersion5_0_0; },
      [](FakeBroker& broker) { broker.config = "timerRocksDBEnable=true"; },
  };
  for (const auto& configure : others) {
    scenario.configure = configure;
    simulate(scenario, 1, [](const Simulation& run) { EXPECT_EQ(run.ack_requests, 2'000); });
  }
}

TEST(Conversion, ASlowRetryDoesNotDelayTheFollowingOnes) {
  simulate({.threads = 20, .queues = 1, .messages = 600, .retries = true}, 5, [](const Simulation& run) {
    EXPECT_EQ(run.completed_ms.size(), 600u);
    EXPECT_LT(run.completed_ms.back(), 16'000);  // The work alone takes 12 s, and one batch at a time over 100 s.
  });
}

TEST(Conversion, LosesNoRetryUnderFaults) {
  simulate({.threads = 5, .messages = 150, .faults_until_ms = 60'000, .retries = true}, 25);
}

TEST(Conversion, RepeatsNoRetryInHandOvers) {
  simulate({.threads = 5, .messages = 150, .restarts_until_ms = 40'000, .retries = true}, 10,
           [](const Simulation& run) { EXPECT_EQ(run.completed_ms.size(), 300u); });
}

TEST(Conversion, ReadsAheadOnlyWhereARepeatedPopCanFollow) {
  const std::function<void(FakeBroker&)> brokers[] = {
      [](FakeBroker& broker) { broker.version = wire::kVersion5_0_0; },
      [](FakeBroker& broker) { broker.config = "popConsumerKVServiceEnable=true"; },
      [](FakeBroker& broker) { broker.body.assign(40'000, 'x'); },
  };
  for (const auto& configure : brokers) {
    simulate({.threads = 20, .retries = true, .configure = configure}, 1,
             [](const Simulation& run) { EXPECT_EQ(run.broker_pulls, 0); });
  }
}

TEST(Conversion, OccupiesAllThreadsOfASlowConsumer) {
  simulate({.clients = 1, .threads = 50, .messages = 250, .work_ms = 2'000}, 2, [](const Simulation& run) {
    EXPECT_LT(run.completed_ms.back(), 25'000);  // The work alone takes 20 s.
  });
}

}  // namespace
}  // namespace gantry::pull_via_pop
