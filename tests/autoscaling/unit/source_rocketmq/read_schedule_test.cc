#include "source_rocketmq/read_schedule.h"

#include <gtest/gtest.h>

#include <functional>
#include <random>
#include <set>

namespace gantry::triggers {
namespace {

using namespace std::chrono_literals;
using Millis = std::chrono::milliseconds;
using Outcome = ReadSchedule::Outcome;

struct ModelledReading {
  Outcome outcome;
  Millis takes;
};
constexpr ModelledReading kHealthy{Outcome::complete, 120ms};
constexpr ModelledReading kDenied{Outcome::partial, 120ms};
constexpr ModelledReading kMissingTopic{Outcome::no_lag, 60ms};
constexpr ModelledReading kHungBroker{Outcome::partial, 2'120ms};

// What the polls after the first 100 s met.
struct PollCounts {
  int polls = 0;
  int readings = 0;
  int waited = 0;
  Millis last_told_of_hang{0};
};

// The HPA every 15 s, and KEDA every 30 s from `offset` on. Each poll is up to 100 ms late.
std::set<Millis> two_pollers(Millis offset, unsigned seed) {
  std::mt19937 random(seed);
  std::set<Millis> polls;
  for (Millis at = 0s; at < 400s; at += 15s) polls.insert(at + 10ms * (random() % 11));
  for (Millis at = offset; at < 400s; at += 30s) polls.insert(at + 10ms * (random() % 11));
  return polls;
}

// Uses the schedule as LagCache does, on a modelled clock.
PollCounts play(const std::set<Millis>& polls, const std::function<ModelledReading(Millis)>& reading_at) {
  const auto time = [](Millis at) { return ReadSchedule::Time(1h + at); };
  ReadSchedule schedule;
  PollCounts counts;
  ModelledReading reading = kHealthy;
  bool in_flight = false;
  Millis began{0}, ended = -1h;
  for (Millis now = 0s; now < 600s; now += 10ms) {
    if (now == 100s) counts = {};
    if (in_flight && now >= began + reading.takes) {
      schedule.ended(reading.outcome, time(began), time(now), 1s);
      in_flight = false;
      ended = now;
    }
    bool begins = !in_flight && now % 250ms == 0ms && schedule.take_turn(time(now), 2s);
    if (polls.contains(now)) {
      schedule.polled(time(now));
      const bool is_fresh = !in_flight && !begins && now - ended < 2s;
      begins = begins || (!in_flight && !is_fresh);
      ++counts.polls;
      if (!is_fresh && !schedule.hangs()) ++counts.waited;
      if (schedule.hangs()) counts.last_told_of_hang = now;
    }
    if (!begins) continue;
    reading = reading_at(now);
    in_flight = true;
    began = now;
    if (now < 400s) ++counts.readings;
  }
  return counts;
}

TEST(ReadScheduleTest, ReadsOnceForEachPollAtAnyOffsetBetweenThePollers) {
  for (const ModelledReading reading : {kHealthy, kDenied, kMissingTopic, kHungBroker}) {
    for (Millis offset = 0s; offset < 30s; offset += 250ms) {
      const PollCounts counts = play(two_pollers(offset, 1), [&](Millis) { return reading; });
      EXPECT_LE(counts.readings, counts.polls + 2) << offset.count() << " ms, " << reading.takes.count();
    }
  }
}

TEST(ReadScheduleTest, HardlyAPollWaitsForItsReading) {
  PollCounts all;
  for (Millis offset = 0s; offset < 30s; offset += 250ms) {
    const PollCounts counts = play(two_pollers(offset, 2), [](Millis) { return kHealthy; });
    all.polls += counts.polls;
    all.waited += counts.waited;
  }
  EXPECT_LE(all.waited * 50, all.polls);
}

TEST(ReadScheduleTest, TheFirstPollAfterABrokersReturnHasAValue) {
  const std::set<Millis> irregular{101s, 110s, 137s, 141s, 173s, 190s, 226s, 231s, 262s};
  for (const auto& polls : {two_pollers(4s, 3), two_pollers(7'500ms, 4), irregular}) {
    for (Millis back = 150s; back < 220s; back += 700ms) {
      // A request that is in flight gets its response as soon as the broker resumes.
      const auto reading_at = [&](Millis at) {
        return at + 2s < back ? kHungBroker : ModelledReading{Outcome::complete, std::max(back - at, 0ms) + 120ms};
      };
      const PollCounts counts = play(polls, reading_at);
      EXPECT_GT(counts.last_told_of_hang, 130s);
      EXPECT_LT(counts.last_told_of_hang, back + ReadSchedule::kRetryPause + 500ms) << back.count();
    }
  }
}

TEST(ReadScheduleTest, AHangEndsWhenTheNameServersHaveDroppedTheBroker) {
  const PollCounts counts = play(two_pollers(4s, 5), [](Millis at) { return at < 150s ? kHungBroker : kDenied; });
  EXPECT_LT(counts.last_told_of_hang, 150s + ReadSchedule::kHangRememberedFor + 15s);
}

TEST(ReadScheduleTest, NoPollWaitsForAHostThatDoesNotAcceptConnections) {
  int number = 0;
  const auto joins_an_attempt = [&](Millis) {
    return ModelledReading{Outcome::partial, ++number % 3 == 0 ? 1'900ms : 300ms};
  };
  EXPECT_EQ(play(two_pollers(4s, 6), joins_an_attempt).waited, 0);
}

TEST(ReadScheduleTest, TheRetriesEndAfterTheLastPoll) {
  ReadSchedule schedule;
  const ReadSchedule::Time poll(1h);
  schedule.polled(poll);
  schedule.ended(Outcome::no_lag, poll, poll + 2s, 1s);
  EXPECT_TRUE(schedule.take_turn(poll + 2s, 2s));
  EXPECT_FALSE(schedule.take_turn(poll + ReadSchedule::kRetriedFor + 1s, 2s));
}

}  // namespace
}  // namespace gantry::triggers
