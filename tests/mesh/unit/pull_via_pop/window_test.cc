// What the window lets each kind of client do: whole batches, independent topics, probes and quiet pulls.
#include <gtest/gtest.h>

#include "unit/pull_via_pop/modelled_client.h"

namespace gantry::pull_via_pop {
namespace {

using Kind = ClientModel::Kind;
constexpr std::int64_t kTenMinutesMs = 600'000;

TEST(Window, ABacklogYieldsWholeBatches) {
  const struct {
    ClientModel model;
    std::int64_t call_ms;
  } cases[] = {
      {{.threads = 2, .batch = 32}, 1'000},
      {{.threads = 20, .batch = 32}, 4'000},
      {{.threads = 1, .batch = 8}, 5'000},
      {{.kind = Kind::go, .threads = 2, .batch = 32, .concurrency = 64}, 1'000},
      {{.kind = Kind::go, .threads = 1, .batch = 32, .concurrency = 32}, 5'000},
      {{.kind = Kind::go, .threads = 8, .batch = 8, .concurrency = 64}, 5'000},
      {{.kind = Kind::lite, .threads = 1, .batch = 10}, 200},
      {{.kind = Kind::lite, .threads = 1, .batch = 10}, 1'000},
      {{.kind = Kind::lite, .threads = 1, .batch = 10, .concurrency = 10}, 5'000},
  };
  for (const auto& [model, call_ms] : cases) {
    const auto in_40_calls = 40 * model.threads * model.batch;
    ModelledClient client(model);
    client.send("t", in_40_calls * 2 + 1'000, call_ms);
    client.run(15 * call_ms);
    const int before = client.finished("t");
    client.run(40 * call_ms);
    EXPECT_GE(client.finished("t") - before, in_40_calls * 9 / 10)
        << model.threads << "x" << model.batch << " " << call_ms;
  }
}

TEST(Window, AConsumerOfLongJobsHoldsNoMoreThanItProcesses) {
  const std::pair<ClientModel, std::size_t> cases[] = {
      {{.threads = 2, .batch = 8}, 16},
      {{.kind = Kind::go, .concurrency = 5}, 5},
      {{.kind = Kind::lite, .threads = 1, .batch = 10, .is_serial = true}, 3},  // Its first poll takes no time.
  };
  for (const auto& [model, held] : cases) {
    ModelledClient client(model);
    client.send("t", 1'000, 20'000);
    client.run(100'000);
    EXPECT_EQ(client.most_held("t"), held);
  }
}

TEST(Window, ASlowTopicDoesNotBlockAQuickOneInGo) {
  for (const std::int64_t concurrency : {0, 20, 100}) {
    ModelledClient client({.kind = Kind::go, .concurrency = concurrency});
    client.send("slow", 2'000, 5'000);
    client.send("quick", 0, 0);
    client.run(60'000, "quick", 50, 10);
    EXPECT_GE(client.finished("quick"), 2'950) << concurrency;
    EXPECT_GE(client.finished("slow"), 210) << concurrency;
    EXPECT_LE(client.most_held("slow"), concurrency == 100 ? 140U : 50U) << concurrency;
    EXPECT_EQ(client.stats().widened_windows, 0U);
  }
}

TEST(Window, AnExplicitConcurrencyIsATotalAndHasNoProbe) {
  ModelledClient client({.kind = Kind::go, .concurrency = 10});
  client.send("a", 100, kTenMinutesMs);
  client.send("b", 100, kTenMinutesMs);
  client.run(60'000);
  EXPECT_EQ(client.stats().held_messages, 10U);
}

TEST(Window, AProbeFindsTheHandlersThatPanicsHaveLeftFree) {
  ModelledClient client({.kind = Kind::go});
  client.run(10'000, "t", 1, 10);
  client.send("t", 40, ModelledClient::kPanic);
  client.run(60'000, "t", 1, 10);
  EXPECT_EQ(client.finished("t"), 70);
  EXPECT_EQ(client.stats().widened_windows, 1U);
  EXPECT_EQ(client.stats().warnings.size(), 1U);
}

TEST(Window, AWidenedWindowEndsWithTheMessagesThatWereOvertaken) {
  ModelledClient client({.kind = Kind::go, .threads = 100});
  client.send("t", 30, 30'000);
  client.run(5'000);
  client.run(40'000, "t", 1, 10);
  EXPECT_EQ(client.stats().widened_windows, 1U);
  client.run(10'000);
  client.send("t", 200, kTenMinutesMs);
  client.run(1'500);
  EXPECT_EQ(client.stats().held_messages, 30U);
}

TEST(Window, AHealthyConsumerOfTenMinuteJobsGetsOneProbeAndNoAlert) {
  ModelledClient client({.kind = Kind::go});
  for (int i = 0; i < 200; ++i) client.send("t", 1, kTenMinutesMs + i % 7 * 20'000);
  client.run(3 * kTenMinutesMs);
  EXPECT_GE(client.finished("t"), 40);
  EXPECT_EQ(client.most_held("t"), 31U);
  EXPECT_EQ(client.stats().widened_windows, 0U);
}

TEST(Window, TheProbesOfAHungConsumerHaveALimit) {
  ModelledClient client({.kind = Kind::go});
  client.run(10'000, "t", 1, 10);
  client.run(3'000);
  client.send("t", 200, 100 * kTenMinutesMs);
  client.run(kTenMinutesMs);
  EXPECT_EQ(client.most_held("t"), 30U + WindowProbe::kProbesMax);
  EXPECT_EQ(client.stats().widened_windows, 0U);
}

TEST(Window, AConsumerWithFreeHandlersIsPulledAboutTwiceForAJob) {
  for (const std::int64_t job_ms : {10, 100, 500}) {
    ModelledClient client({.kind = Kind::go});
    client.run(100'000, "t", 2, job_ms);
    EXPECT_LT(client.pulls(), 200U * 5 / 2) << job_ms;
  }
}

}  // namespace
}  // namespace gantry::pull_via_pop
