#include <gtest/gtest.h>

#include "workload_model/scaled_workload.h"

namespace gantry::workload_model {
namespace {

// Two replicas with 20 threads each get 10 messages a second on 4 partitions.
TopicModel pooled_topic(const Handlers& handlers, const Incident& incident = {}) {
  TopicModel topic({.capacity = 10, .partitions = 4, .incident = incident, .handlers = handlers}, 60'000);
  topic.add_rate(0, 10);
  return topic;
}

double uncommitted(const TopicModel& topic) {
  double lag = 0;
  for (const scaling::PartitionOffsets& partition : topic.offsets()) lag += partition.lag;
  return lag;
}

TEST(ThreadPool, MembersReportTheirThreadsAndTheirMessagesInProgress) {
  for (const double slowdown : {1.0, 1.5}) {
    TopicModel topic = pooled_topic({.threads = 20}, {.slowdown = slowdown});
    for (std::int64_t at_ms = 5'000; at_ms <= 120'000; at_ms += 5'000) topic.advance(at_ms, {2});
    const auto reports = topic.reports(2);
    ASSERT_EQ(reports.size(), 2U);
    EXPECT_EQ(reports[1].threads, 20);
    EXPECT_NEAR(reports[1].topics.at(0).rate, 5, 1e-6);
    EXPECT_NEAR(reports[1].topics.at(0).handling_s, 2 * slowdown, 1e-6);
    EXPECT_EQ(reports[1].queues.at(1).partition, 3);
    EXPECT_NEAR(reports[1].queues.at(1).unfinished, 5 * slowdown, 1e-6);
    EXPECT_NEAR(uncommitted(topic), 20 * slowdown, 1e-6);
  }
  EXPECT_TRUE(pooled_topic({}).reports(2).empty());
}

TEST(ThreadPool, SlowMessagesHoldBackCommitsAlthoughNothingWaits) {
  TopicModel topic = pooled_topic({.threads = 20, .slow_share = 0.02, .slow_ms = 60'000});
  double mean = 0;
  for (int step = 1; step <= 2'000; ++step) {
    topic.advance(std::int64_t{5'000} * step, {2});
    ASSERT_LE(uncommitted(topic), 600 + 1e-6);
    mean += uncommitted(topic) / 2'000;
  }
  // A partition starts a slow message every 20 s, so the oldest is 60 - 20 (1 - e^-3) = 41 s old on average.
  EXPECT_NEAR(mean, 410, 40);
  EXPECT_EQ(topic.worst_delay_ms(), 0);
}

TEST(ThreadPool, ReportsLetADelayTargetScaleInSooner) {
  const auto replicas_after_20_minutes = [](std::int32_t threads) {
    Policy policy;
    policy.spec.max_replica_count = 16;
    policy.spec.triggers = {{"s0", 0, {{"lag", scaling::TargetType::average_value, 1'000}}}};
    policy.triggers = {{.lag_threshold = 1'000, .delay = {.target_s = 60}}};
    const Workload workload{.capacity = 100, .partitions = 16, .handlers = {.threads = threads}};
    TopicModel topic(workload, 60'000);
    topic.add_rate(0, 50);
    ScaledWorkload model(policy, workload, {topic}, 16);
    while (model.now_ms() < 1'200'000) {
      if (model.is_due()) model.decide();
      model.advance(1'200'000);
    }
    return model.replicas().desired();
  };
  EXPECT_LT(replicas_after_20_minutes(20), replicas_after_20_minutes(0));
}

}  // namespace
}  // namespace gantry::workload_model
