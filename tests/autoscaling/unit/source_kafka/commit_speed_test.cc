#include "source_kafka/commit_speed.h"

#include <gtest/gtest.h>

#include <random>

#include "source_kafka/commit_progress.h"

namespace gantry::source_kafka {
namespace {

kafka::GroupLag one_partition_at(std::int64_t committed, std::int64_t log_end) {
  const kafka::TopicPartition partition{"orders", 0};
  return {"billing",
          {{.partition = partition, .committed = committed, .log_end = log_end, .lag = log_end - committed}},
          kafka::GroupDescription{.members = {{.assignment = {partition}}}}};
}

// A consumer that gets 3.5 records a second at random times.
struct PollingConsumer {
  const char* name;
  double expected_speed;  // 0: none
  int record_ms = 200;
  int poll_ms = 0;
  int poll_records = 500;
  int commit_ms = 10;  // 10: after each poll
  int too_low = 0;

  double measured_speed(unsigned seed) const {
    std::mt19937 dice(seed);
    const kafka::GroupDescription group = *one_partition_at(0, 0).description;
    CommitSpeedMeter meter(group, kafka::listeners_by_assignment(group).front());
    int log_end = 1, polled = 1, handled = 1, committed = 1, free_ms = 0;
    for (int ms = 0; ms < 120'000; ms += 10) {
      log_end += dice() % 1'000 < 35 ? 1 : 0;
      if (ms >= free_ms) {
        handled = polled;
        polled = std::min(log_end, handled + poll_records);
        if (polled > handled) free_ms = ms + poll_ms + (polled - handled) * record_ms;
      }
      if (ms % commit_ms == 0) committed = handled;
      if (ms % 100 != 0) continue;
      meter.add(one_partition_at(committed - too_low, log_end),
                kafka::Clock::time_point(std::chrono::milliseconds(ms)));
    }
    return meter.speed().value_or(0);
  }
};

TEST(CommitSpeed, IsMeasuredOnlyWhereCommitsFollowTheWork) {
  const PollingConsumer consumers[] = {{"a commit after each poll", 5},
                                       {.name = "after each record", .expected_speed = 5, .poll_records = 1},
                                       {.name = "timed commits", .commit_ms = 1'000},
                                       {.name = "a batch listener", .record_ms = 10, .poll_ms = 500},
                                       {.name = "a fast handler", .record_ms = 10},
                                       {.name = "commits one too low", .poll_records = 1, .too_low = 1}};
  for (const PollingConsumer& one : consumers) {
    for (unsigned seed = 1; seed <= 10; ++seed)
      EXPECT_NEAR(one.measured_speed(seed), one.expected_speed, 0.2) << one.name << ", seed " << seed;
  }
}

TEST(LowCommits, AreToldFromAStoppedOrSlowConsumer) {
  // Each pair of a commit and a log end lasts for two readings.
  const auto is_one_too_low = [](const std::vector<std::pair<int, int>>& offsets) {
    TrackedLag last = track_commits(nullptr, false, one_partition_at(0, 1), {});
    for (const auto& [committed, log_end] : offsets) {
      for (int i = 0; i < 2; ++i)
        last =
            track_commits(&last, false, one_partition_at(committed, log_end), last.read_at + std::chrono::seconds(15));
    }
    return last.commits_one_too_low();
  };
  EXPECT_TRUE(is_one_too_low({{1, 2}, {2, 3}, {5, 6}}));
  EXPECT_FALSE(is_one_too_low({{1, 2}, {1, 2}, {1, 2}, {1, 2}}));
  EXPECT_FALSE(is_one_too_low({{1, 2}, {2, 2}, {3, 4}, {4, 4}, {5, 6}}));
  EXPECT_FALSE(is_one_too_low({{1, 2}, {2, 3}, {5, 6}, {6, 6}}));
}

}  // namespace
}  // namespace gantry::source_kafka
