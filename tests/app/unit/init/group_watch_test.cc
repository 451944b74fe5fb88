#include "init/group_watch.h"

#include <gtest/gtest.h>

namespace gantry::init {
namespace {

using std::chrono::milliseconds;

// Two replicas share four queues, and commit every five seconds. Rates are per queue.
struct ModelGroup {
  double arrival_rate = 0;
  double consume_rate = 0;
  std::int64_t backlog = 0;
  std::optional<std::int64_t> consumers = 2;
  std::optional<std::int32_t> replicas{};
  std::int64_t outputs_per_input = 0;     // in a repartition topic, which the group keeps up with
  std::int64_t slow_from_ms = 1'000'000;  // from then on, it consumes at half its rate
  std::int64_t cheap_rate = 0;            // of a second listener in each replica, which keeps up

  Measurements watch(std::int64_t seconds, std::int64_t first_commit_ms = 1'200) const {
    GroupWatch watch({}, 1, replicas);
    for (std::int64_t now_ms = 0; now_ms <= seconds * 1'000; now_ms += 500) {
      const std::int64_t commit_ms = (now_ms + 5'000 - first_commit_ms) / 5'000 * 5'000 + first_commit_ms - 5'000;
      const auto end = [&](std::int64_t ms) { return 100'000 + backlog + std::llround(arrival_rate * ms / 1'000); };
      lag::QueueReading queue;
      queue.broker_offset = end(now_ms);
      const std::int64_t worked_ms = commit_ms - std::max<std::int64_t>(0, commit_ms - slow_from_ms) / 2;
      queue.consumer_offset = std::min(end(commit_ms), 100'000 + std::llround(consume_rate * worked_ms / 1'000));
      queue.lag = *queue.broker_offset - *queue.consumer_offset;
      lag::LagReading reading;
      reading.consumers = consumers;
      for (queue.queue_id = 0; queue.queue_id < 4; ++queue.queue_id) reading.queues.push_back(queue);
      Readings readings{reading};
      if (cheap_rate > 0) {
        readings.front()->listener = {0, 2};
        const lag::QueueReading cheap{.broker_offset = cheap_rate * now_ms / 1'000, .lag = 0};
        readings.emplace_back(lag::LagReading{
            .topic = "cheap", .consumers = consumers, .queues = {cheap}, .task_group = 1, .listener = {{1, 1}}});
      }
      if (outputs_per_input > 0) {
        reading.topic = "g-repartition";
        reading.internal = true;
        reading.task_group = 1;
        for (lag::QueueReading& output : reading.queues) {
          output.broker_offset = outputs_per_input * (100'000 + std::llround(consume_rate * now_ms / 1'000));
          output.consumer_offset = outputs_per_input * *queue.consumer_offset;
          reading.lag = output.lag = *output.broker_offset - *output.consumer_offset;
        }
        readings.emplace_back(reading);
      }
      EXPECT_TRUE(watch.add(readings, milliseconds(now_ms)));
    }
    return watch.measurements();
  }
};

TEST(GroupWatch, ReadingsThatEachShowACommitGiveOnlyAnUpperBound) {
  for (const std::int64_t reading_s : {1, 2, 5, 10}) {
    GroupWatch watch({}, 1);
    for (std::int64_t now_s = 0; now_s <= 30; now_s += reading_s) {
      const lag::QueueReading queue{.broker_offset = now_s, .consumer_offset = now_s / 5 * 5, .lag = now_s % 5};
      EXPECT_TRUE(watch.add({lag::LagReading{.consumers = 1, .queues = {queue}}}, std::chrono::seconds(now_s)));
    }
    EXPECT_EQ(watch.measurements().may_commit_sooner, reading_s >= 5) << reading_s;
  }
}

TEST(GroupWatch, MeasuresTheCapacityUnderABacklogWhateverThePhaseOfTheCommits) {
  for (std::int64_t phase_ms = 100; phase_ms < 5'000; phase_ms += 400) {
    const Measurements measured = ModelGroup{30, 50, 20'000}.watch(30, phase_ms);
    EXPECT_EQ(measured.commit_interval_s, 5);
    EXPECT_NEAR(measured.arrival_rate.value_or(0), 120, 1);
    EXPECT_NEAR(measured.capacity.value_or(0), 100, 5) << phase_ms;
  }
}

TEST(GroupWatch, AnotherListenersCheapRecordsAreNoCapacity) {
  ModelGroup group{30, 50, 20'000, 4};
  group.cheap_rate = 900;
  const Measurements measured = group.watch(30);
  EXPECT_TRUE(measured.has_listeners);
  EXPECT_NEAR(measured.capacity.value_or(0), 100, 5);
}

TEST(GroupWatch, ASlowEndOfTheWatchDoesNotSetTheCapacity) {
  ModelGroup group{30, 50, 20'000};
  group.slow_from_ms = 85'000;
  EXPECT_NEAR(group.watch(100).capacity.value_or(0), 100, 5);
}

TEST(GroupWatch, AGroupThatKeepsUpGivesOnlyALowerBound) {
  const Measurements measured = ModelGroup{30, 30, 0}.watch(30);
  EXPECT_FALSE(measured.capacity);
  EXPECT_GT(measured.capacity_at_least, 30);
  EXPECT_LE(measured.capacity_at_least, 60);
}

TEST(GroupWatch, AStalledOrUncountedGroupHasNoCapacity) {
  EXPECT_FALSE((ModelGroup{30, 0, 20'000}.watch(30).capacity));
  EXPECT_FALSE((ModelGroup{30, 50, 20'000, std::nullopt}.watch(30).capacity));
}

TEST(GroupWatch, GivenReplicasStandInForUnknownMembers) {
  EXPECT_NEAR((ModelGroup{30, 50, 20'000, std::nullopt, 2}.watch(30).capacity.value_or(0)), 100, 5);
}

TEST(GroupWatch, ARepartitionTopicChangesNoRate) {
  const Measurements plain = ModelGroup{60, 50, 0}.watch(60);
  const Measurements measured = ModelGroup{60, 50, 0, 2, std::nullopt, 9}.watch(60);
  EXPECT_NEAR(measured.arrival_rate.value_or(0), 240, 1);
  EXPECT_EQ(measured.capacity, plain.capacity);
  EXPECT_EQ(measured.capacity_at_least, plain.capacity_at_least);
}

TEST(GroupWatch, AShortWatchMeasuresNoCommitIntervalOrCapacity) {
  const Measurements measured = ModelGroup{30, 50, 20'000}.watch(4);
  EXPECT_FALSE(measured.commit_interval_s);
  EXPECT_FALSE(measured.capacity);
}

TEST(GroupWatch, AFailedReadingIsAWarningAndNoRate) {
  GroupWatch watch({}, 1);
  for (int second = 0; second < 3; ++second)
    EXPECT_TRUE(watch.add({fail(Errc::timeout, "broker-a is late")}, std::chrono::seconds(second)));
  EXPECT_EQ(watch.facts().warnings, std::vector<std::string>{"a reading failed during the watch: broker-a is late"});
  EXPECT_FALSE(watch.measurements().arrival_rate);
}

TEST(CommitTimer, AQuietPartitionDoesNotStretchTheInterval) {
  CommitTimer timer;
  for (std::int64_t second = 0; second <= 30; ++second) {
    timer.observe("busy", second / 2, std::chrono::seconds(second));
    timer.observe("quiet", second / 10, std::chrono::seconds(second));
  }
  EXPECT_EQ(timer.interval(), std::chrono::seconds(2));
}

}  // namespace
}  // namespace gantry::init
