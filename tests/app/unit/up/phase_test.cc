#include "up/phase.h"

#include <gtest/gtest.h>

namespace gantry::up {
namespace {

Situation situation(std::int64_t lag, std::int32_t replicas, std::int32_t at_rest = 0) {
  Situation now;
  now.lag = lag;
  now.replicas = replicas;
  now.replicas_at_rest = at_rest;
  return now;
}

Situation with_burst(std::int64_t lag, std::int32_t replicas, std::int64_t sent, bool over = false) {
  Situation now = situation(lag, replicas);
  now.burst = BurstSituation{.total = 3'000, .sent = sent, .begun = sent > 0, .over = over};
  return now;
}

TEST(Phase, ADelayTargetWithoutABacklogIsNotScalingIn) {
  Situation now = situation(0, 4, 1);
  now.has_delay_target = true;
  EXPECT_EQ(phase_text(now), "no backlog, 4 replicas running");
}

TEST(Phase, GivenASituationThenTheSentenceIsTrueOfWhatItCounts) {
  Situation two_groups = situation(1'301, 1);
  two_groups.groups = 2;
  Situation failing = with_burst(5, 2, 3'000);
  failing.failing_workers = "2 of 2 replicas fail";
  Situation unknown = failing;
  unknown.lag_unknown = "broker-a: refused";
  Situation unsent = with_burst(0, 0, 7);
  unsent.burst->error = "the disk is full";
  Situation doubtful = with_burst(0, 0, 3'000);
  doubtful.burst->doubts = "3 were lost";
  Situation strangers = situation(301, 4);
  strangers.missing_consumers = "4 replicas running, but none is a consumer of group billers";
  Situation retried = situation(0, 6);
  retried.retry = 2;
  Situation burst_retried = with_burst(0, 6, 3'000);
  burst_retried.retry = 2;
  Situation all_gone_but_retried = with_burst(0, 0, 3'000);
  all_gone_but_retried.retry = 2;
  Situation retried_after = with_burst(0, 2, 3'000, true);
  retried_after.retry = 2;
  const struct {
    Situation now;
    const char* text;
  } cases[] = {
      {retried, "retrying failed messages"},
      {burst_retried, "burst of 3,000 sent; retrying failed messages"},
      {all_gone_but_retried, "burst of 3,000 sent; retrying failed messages"},
      {retried_after, "retrying failed messages"},
      {situation(0, 0), "idle, waiting for messages"},
      {situation(0, 1, 1), "idle, waiting for messages"},
      {situation(0, 2), "no backlog, scaling in from 2 to 0 after the cooldown"},
      {situation(0, 1), "no backlog, scaling in from 1 to 0 after the cooldown"},
      {situation(0, 2, 1), "no backlog, scaling in from 2 to 1 after the cooldown"},
      {situation(1, 0), "1 message pending, waiting for the first replica"},
      {situation(1, 1), "1 message pending, 1 replica running"},
      {two_groups, "1,301 messages pending in 2 groups, 1 replica running"},
      {strangers, "301 messages pending; 4 replicas running, but none is a consumer of group billers"},
      {with_burst(0, 0, 0), "preparing a burst of 3,000 messages"},
      {with_burst(40, 1, 1'040), "sending a burst of 3,000 messages: 1,040 so far"},
      {with_burst(976, 4, 3'000), "burst of 3,000 sent; 976 messages pending, 4 replicas running"},
      {with_burst(0, 4, 3'000), "burst of 3,000 consumed, scaling in from 4 to 0 after the cooldown"},
      {with_burst(976, 4, 3'000, true), "976 messages pending, 4 replicas running"},
      {with_burst(0, 4, 3'000, true), "no backlog, scaling in from 4 to 0 after the cooldown"},
      {with_burst(0, 0, 3'000), "done: burst of 3,000 consumed, scaled in to 0"},
      {doubtful, "done: of 3,000 messages, 3 were lost; scaled in to 0"},
      {unsent, "cannot send the burst: the disk is full"},
      {failing, "2 of 2 replicas fail"},
      {unknown, "the lag is unknown: broker-a: refused"},
  };
  for (const auto& c : cases) EXPECT_EQ(phase_text(c.now), c.text);
}

TEST(Phase, GivenReplicasThatAreNoConsumersThenThatIsSaidOnceTheyHadTimeToJoin) {
  const GroupAtWork idle{.lag = 301, .consumers = 0, .running = 4, .longest_run_s = 11, .standstill_s = 11};
  EXPECT_EQ(missing_consumers_text("billers", idle), "4 replicas running, but none is a consumer of group billers");
  GroupAtWork one = idle;
  one.running = 1;
  EXPECT_EQ(missing_consumers_text("billers", one), "1 replica running, but it is not a consumer of group billers");
  const auto excused = [&](auto change) {
    GroupAtWork other = idle;
    change(other);
    return missing_consumers_text("billers", other).empty();
  };
  EXPECT_TRUE(excused([](auto& g) { g.longest_run_s = 9; })) << "a start takes time";
  EXPECT_TRUE(excused([](auto& g) { g.standstill_s = 9; })) << "somebody consumes";
  EXPECT_TRUE(excused([](auto& g) { g.consumers = 1; }));
  EXPECT_TRUE(excused([](auto& g) { g.consumers.reset(); })) << "unknown is not zero";
  EXPECT_TRUE(excused([](auto& g) { g.pop = true; })) << "POP consumers need not be members";
  EXPECT_TRUE(excused([](auto& g) { g.lag = 0; }));
  EXPECT_TRUE(excused([](auto& g) { g.lag.reset(); }));
  EXPECT_TRUE(excused([](auto& g) { g.running = 0; }));
}

}  // namespace
}  // namespace gantry::up
