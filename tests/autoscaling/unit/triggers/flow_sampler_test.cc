#include "triggers/flow_sampler.h"

#include <gmock/gmock.h>

namespace gantry::triggers {
namespace {

struct QueueOffsets {
  std::int64_t end = 0;
  std::int64_t lag = 0;
  std::int64_t excluded = 0;
};

lag::LagReading topic(const std::vector<QueueOffsets>& queues) {
  lag::LagReading reading{.topic = "orders"};
  for (const QueueOffsets& one : queues) {
    reading.queues.push_back({.broker = "a",
                              .queue_id = static_cast<std::int32_t>(reading.queues.size()),
                              .broker_offset = one.end,
                              .lag = one.lag,
                              .excluded = one.excluded});
  }
  return reading;
}

lag::LagReading filtered(QueueOffsets queue, std::optional<double> own_share) {
  lag::LagReading reading = topic({queue});
  reading.filter = lag::MessageFilter{};
  reading.own_share = own_share;
  return reading;
}

lag::LagReading repartition(const std::vector<QueueOffsets>& queues) {
  lag::LagReading reading = topic(queues);
  reading.internal = true;
  reading.task_group = 1;
  return reading;
}

scaling::PartitionOffsets first_of(FlowSampler& sampler, const FlowSampler::Readings& readings) {
  return sampler.sample(readings, false, 0)->partitions.front();
}

TEST(FlowSampler, CountsOnlyTheMessagesThatTheFilterAccepts) {
  FlowSampler sampler;
  EXPECT_EQ(first_of(sampler, {filtered({5'000}, std::nullopt)}).produced, 0);
  const auto offsets = first_of(sampler, {filtered({6'000, 3, 27}, 0.1)});
  EXPECT_DOUBLE_EQ(offsets.produced, 100);
  EXPECT_DOUBLE_EQ(offsets.lag, 3);
  const auto only_others = first_of(sampler, {filtered({9'000, 0, 40}, 0)});
  EXPECT_DOUBLE_EQ(only_others.produced, 100);
  EXPECT_EQ(only_others.lag, 0);
}

TEST(FlowSampler, AGuessedMessageOrAMarkerDoesNotWait) {
  FlowSampler sampler;
  const auto with_nominal = [](QueueOffsets offsets) {
    lag::LagReading reading = topic({offsets});
    reading.queues.front().nominal = 1;
    return reading;
  };
  EXPECT_EQ(first_of(sampler, {with_nominal({2, 1})}).lag, 0);
  const auto later = first_of(sampler, {with_nominal({4, 3})});
  EXPECT_EQ(later.lag, 2);
  EXPECT_EQ(later.consumed(), 0);
  EXPECT_EQ(first_of(sampler, {topic({{4, 4}})}).consumed(), -2) << "a reset of the offsets";
}

TEST(FlowSampler, AFilteredQueueAdvancesOnlyWithItsOffset) {
  FlowSampler sampler;
  const double consumed = first_of(sampler, {filtered({1'000, 10, 90}, 0.1)}).consumed();
  EXPECT_EQ(first_of(sampler, {filtered({2'000, 80, 1'020}, 0.1)}).consumed(), consumed);
  EXPECT_GT(first_of(sampler, {filtered({2'000, 50, 700}, 0.1)}).consumed(), consumed);
}

TEST(FlowSampler, TakesTheShareFromTheBacklogWhenTheSampleFails) {
  FlowSampler sampler;
  first_of(sampler, {filtered({0}, std::nullopt)});
  EXPECT_DOUBLE_EQ(first_of(sampler, {filtered({1'000, 20, 80}, std::nullopt)}).produced, 200);
}

TEST(FlowSampler, ARepartitionTopicAddsBacklogButNoArrivals) {
  FlowSampler sampler;
  first_of(sampler, {topic({{0}}), repartition({{0}})});
  EXPECT_EQ(first_of(sampler, {topic({{30, 30}}), repartition({{270, 270}})}).lag, 30) << "the ratio is not known yet";
  first_of(sampler, {topic({{50, 0}}), repartition({{450, 0}})});
  const FlowSampler::Readings readings = {topic({{100, 0}}), repartition({{900, 180}})};
  const auto sample = sampler.sample(readings, false, 0);
  ASSERT_EQ(sample->partitions.size(), 1);
  EXPECT_DOUBLE_EQ(sample->partitions.front().produced, 100);
  EXPECT_NEAR(sample->partitions.front().lag, 20, 1e-9);
  EXPECT_EQ(sample->extra_tasks, 1);
}

TEST(FlowSampler, FollowsAReleaseThatChangesTheOutputsOfAnInput) {
  constexpr std::int64_t kWeekMinutes = 10'080;
  FlowSampler sampler;
  std::int64_t minute = 0, outputs = 0;
  const auto lag_after = [&](std::int64_t new_outputs, std::int64_t waiting) {
    ++minute;
    const FlowSampler::Readings readings = {topic({{100 * minute}}), repartition({{outputs += new_outputs, waiting}})};
    return sampler.sample(readings, false, minute * 60'000)->partitions.front().lag;
  };
  while (minute < kWeekMinutes + 60) lag_after(minute < kWeekMinutes ? 100 : 900, 0);
  EXPECT_EQ(lag_after(900, 180), 20);
}

// One input a second gives nine repartition records. Both stages commit every 30 s, but 15 s apart.
FlowSampler::Readings two_stages_at(std::int64_t second, std::int64_t left_at_commit) {
  FlowSampler::Readings readings = {topic({{second, second % 30}}),
                                    repartition({{9 * second, (9 * ((second + 15) % 30)) + left_at_commit}})};
  readings.back()->queues.front().uncommitted = 9 * ((second + 15) % 30);
  return readings;
}

TEST(FlowSampler, StagesThatCommitAtDifferentTimesStillAdvance) {
  for (const std::int64_t left_at_commit : {0, 4, 45}) {
    FlowSampler sampler;
    double largest = 0;
    for (std::int64_t second = 100; second < 700; second += 2)
      largest = std::max(largest, first_of(sampler, two_stages_at(second, left_at_commit)).lag);
    EXPECT_LE(largest, 35) << left_at_commit;
  }
}

TEST(FlowSampler, TopicsShareSlotsOnlyWithinASubTopology) {
  FlowSampler::Readings readings = {topic({{1}, {1}}), topic({{1}, {1}}), topic({{1}})};
  readings.back()->task_group = 1;
  const auto sample = FlowSampler().sample(readings, false, 0);
  std::vector<std::int32_t> slots;
  slots.reserve(sample->partitions.size());
  for (const scaling::PartitionOffsets& partition : sample->partitions) slots.push_back(*partition.slot);
  EXPECT_THAT(slots, testing::ElementsAre(0, 1, 0, 1, 2));
  EXPECT_EQ(sample->partition_name(3), "partition 1 of orders on broker a");
  EXPECT_EQ(FlowSampler().sample(readings, true, 0)->partitions.size(), 1) << "POP";
}

TEST(FlowSampler, AnUnknownOffsetGivesNoSample) {
  FlowSampler::Readings readings = {topic({{1}, {1}})};
  readings.front()->queues.back().lag.reset();
  EXPECT_FALSE(FlowSampler().sample(readings, false, 0));
}

TEST(FlowSampler, LeavesOutBackgroundTopics) {
  FlowSampler::Readings readings = {topic({{900, 800}}), topic({{5, 2}, {5, 1}})};
  readings.front()->topic = "customers";
  readings.front()->background = true;
  readings.back()->task_group = 1;
  const auto sample = FlowSampler().sample(readings, false, 0);
  ASSERT_EQ(sample->partitions.size(), 2);
  EXPECT_EQ(sample->partitions.front().lag, 2);
  EXPECT_EQ(sample->partitions.front().slot, 0);
  EXPECT_EQ(sample->partition_name(0), "partition 0 of orders on broker a");
}

TEST(FlowSampler, OnlyTheOldOffsetsOfACompactedTopicCanBeGaps) {
  FlowSampler sampler;
  const auto counts_gaps = [&](QueueOffsets offsets, std::int64_t age_ms, bool compacted = true) {
    lag::LagReading reading = topic({offsets});
    reading.compacted = compacted;
    reading.queues.front().oldest_age_ms = age_ms;
    return sampler.sample({reading}, false, 0)->counts_gaps;
  };
  EXPECT_TRUE(counts_gaps({120'000, 120'000}, 1'000));
  EXPECT_FALSE(counts_gaps({120'000, 90'000}, 1'000, false));
  EXPECT_TRUE(counts_gaps({120'100, 50}, 1'000)) << "this step crossed gaps";
  EXPECT_FALSE(counts_gaps({121'000, 900}, 90'000)) << "the backlog is new";
  EXPECT_TRUE(counts_gaps({900'000, 700'000}, 3'600'000));
}

TEST(FlowSampler, PassesOnWhatTheSourceKnowsOfTheGroup) {
  lag::LagReading reading = topic({{5, 1}});
  reading.busy_share = 0.25;
  reading.pause_s = 18;
  reading.stall_cause = "a member is gone";
  reading.mixes_tasks = true;
  const auto sample = FlowSampler().sample({reading}, false, 0);
  EXPECT_EQ(sample->busy_share, 0.25);
  EXPECT_EQ(sample->pause_s, 18);
  EXPECT_EQ(sample->stall_cause, "a member is gone");
  EXPECT_TRUE(sample->mixes_tasks);
}

TEST(FlowSampler, TransactionMarkersAreNeitherArrivalsNorLag) {
  FlowSampler sampler;
  lag::LagReading before = topic({{1'000, 40}}), after = topic({{1'200, 100}});
  before.own_share = after.own_share = 0.5;
  EXPECT_DOUBLE_EQ(first_of(sampler, {before}).lag, 20);
  const auto offsets = first_of(sampler, {after});
  EXPECT_DOUBLE_EQ(offsets.produced, 100);
  EXPECT_DOUBLE_EQ(offsets.lag, 50);
}

}  // namespace
}  // namespace gantry::triggers
