#include "kafka/groups/wait_tracker.h"

#include <gmock/gmock.h>

#include <random>

namespace gantry::kafka {
namespace {

using namespace std::chrono_literals;

// A group whose partitions all have the same log. Deferred probes complete between two readings.
class KafkaWaits : public testing::Test {
 public:
  static constexpr std::int64_t kUnixStartMs = 1'800'000'000'000;
  static constexpr std::int32_t kPartitions = 4;

  void write(std::int64_t count, std::chrono::milliseconds ago = 0ms) {
    log.insert(log.end(), count, kUnixStartMs + (now - ago).count());
  }
  void write_gap(std::int64_t count) { log.resize(log.size() + count); }

  NextRecords fetch(const WaitTracker::LogEnds& probes, std::int64_t& counter) const {
    NextRecords records;
    for (const auto& [position, end] : probes) {
      ++counter;
      NextRecord record{NextRecord::Kind::none, position.offset};
      while (record.offset < end && !log[record.offset]) ++record.offset;
      if (record.offset < end) {
        const bool is_open = open_from && record.offset >= *open_from;
        record = {is_open ? NextRecord::Kind::in_open_transaction : NextRecord::Kind::committed, record.offset,
                  log[record.offset]};
      }
      records[position] = record;
      if (is_denied) records[position] = fail(Errc::permission_denied, "record ages need Read");
    }
    return records;
  }

  // Returns the last partition, which never stands for the others.
  PartitionLag read(std::int64_t committed, std::chrono::milliseconds after = 15s) {
    now += after;
    const Clock::time_point at(now);
    GroupLag group{"g", {}, GroupDescription{.members = std::vector<GroupMember>(members)}};
    for (std::int32_t id = 0; id < kPartitions; ++id) {
      PartitionLag& one = group.partitions.emplace_back();
      one.partition = {"t", id};
      one.committed = committed;
      one.log_end = std::ssize(log);
      compute_lag(one);
    }
    tracker.observe(group, at);
    Offsets stable_ends;
    for (const TopicPartition& one : tracker.standing_partitions())
      stable_ends[one] = open_from.value_or(std::ssize(log));
    tracker.set_stable_ends(stable_ends);
    for (int round = 0; round < 2; ++round) {
      const auto probes = tracker.urgent_probes();
      tracker.store(probes, fetch(probes, urgent), at);
    }
    tracker.apply(group, kUnixStartMs + now.count());
    const auto probes = tracker.deferred_probes();
    tracker.store(probes, fetch(probes, deferred), at);
    return group.partitions.back();
  }

  std::vector<std::optional<std::int64_t>> log;  // the timestamp at each offset that has a record
  std::optional<std::int64_t> open_from;
  std::size_t members = 1;
  bool is_denied = false;
  std::chrono::milliseconds now = 24h;
  std::int64_t urgent = 0, deferred = 0;
  WaitTracker tracker;
};

TEST_F(KafkaWaits, FollowTheTrueAgeWithoutAFetchWhileTheGroupCommits) {
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    const auto between = [&](int low, int high) { return std::uniform_int_distribution(low, high)(random); };
    const int reading_s = between(1, 30), commit_s = between(1, 30), behind_s = between(1, 9);
    std::vector<std::int64_t> ends(behind_s, std::ssize(log));
    std::int64_t committed = ends.back();
    read(committed);
    for (int second = 1; second < 600; ++second) {
      now += 1s;
      write(between(3, 40));
      ends.push_back(std::ssize(log));
      if (second % commit_s == 0) committed = ends[second - 1];
      if (second % reading_s != 0) continue;
      const std::int64_t true_ms = kUnixStartMs + now.count() - *log[committed];
      ASSERT_LE(std::abs(read(committed, 0s).age_ms.value() - true_ms), 1'000 * reading_s) << "seed " << seed;
    }
  }
  EXPECT_EQ(urgent + deferred, 0);
}

TEST_F(KafkaWaits, StayNearTheTrueAgeInALongBacklog) {
  read(0);
  for (std::int64_t step = 1; step < 2'000; ++step) {
    write(step % 100 < 50 ? 12 : 50);
    const std::int64_t age_ms = read(9 * step).age_ms.value(), true_ms = kUnixStartMs + now.count() - *log[9 * step];
    ASSERT_LE(std::abs(age_ms - true_ms), 15'000 + true_ms / 10) << step;
  }
  EXPECT_EQ(urgent + deferred, 0);
}

TEST_F(KafkaWaits, TakeAnOlderBacklogFromTimestampsOneReadingLater) {
  for (int second = 1'000; second > 0; --second) write(1, std::chrono::seconds(second));
  const PartitionLag first = read(0, 0s);
  EXPECT_EQ(first.age_ms, std::nullopt);
  EXPECT_THAT(first.unknown, testing::HasSubstr("unknown"));
  EXPECT_EQ(read(0).age_ms, 1'015'000);
  EXPECT_EQ(urgent + deferred, kPartitions);
  EXPECT_EQ(read(400).age_ms, 630'000);
  EXPECT_EQ(read(100).age_ms, std::nullopt);  // The offsets were reset.
  EXPECT_EQ(read(100).age_ms, 960'000);
  EXPECT_EQ(urgent, 1);
}

TEST_F(KafkaWaits, NeverCountMarkersOrAbortedRecordsAlone) {
  write_gap(50);
  EXPECT_EQ(read(0).lag, 0);
  write_gap(50);
  EXPECT_EQ(read(0).lag, 0);
  for (int idle = 0; idle < 100; ++idle) read(0);
  EXPECT_EQ(urgent + deferred, 2 * kPartitions);
  write(10);
  write_gap(1);
  EXPECT_LT(read(0).age_ms.value(), 15'000);  // of the record, not of the gap before it
  EXPECT_EQ(read(110).lag, 0);
}

TEST_F(KafkaWaits, TellTheMarkerBeforeTheFirstRecordApart) {
  write(1);
  write_gap(1);
  EXPECT_EQ(read(1).lag, 0);
  write(1);
  write_gap(1);
  const PartitionLag next = read(1, 110s);
  EXPECT_EQ(next.lag, 3);
  EXPECT_EQ(next.before_record, 1);
  EXPECT_EQ(read(0).before_record, 0);  // The offsets were reset.
}

TEST_F(KafkaWaits, CheckANewLagAtOnceWithoutMembersAndOtherwiseWhenItStalls) {
  read(0);
  write_gap(50);
  for (int reading = 0; reading < 4; ++reading) read(0);
  EXPECT_EQ(read(0).lag, 0);
  EXPECT_EQ(urgent, 0);

  tracker = {};
  members = 0;
  read(50);
  write_gap(50);
  EXPECT_EQ(read(50).lag, 0);
}

TEST_F(KafkaWaits, ShowAnOpenTransactionFromTheSecondReadingUntilItEnds) {
  for (const int readings : {1, 10}) {
    for (const bool is_aborted : {false, true}) {
      const std::int64_t start = std::ssize(log);
      tracker = {};
      read(start);
      write_gap(1);
      open_from = start + 1;
      write(20);
      read(start);
      for (int reading = 0; reading < readings; ++reading) EXPECT_TRUE(read(start).open_transaction);
      if (is_aborted) std::fill(log.begin() + start, log.end(), std::nullopt);
      write_gap(1);
      open_from.reset();
      const PartitionLag after = read(start);
      EXPECT_FALSE(after.open_transaction);
      EXPECT_EQ(after.lag, is_aborted ? 0 : 22);
    }
  }
}

TEST_F(KafkaWaits, DoNotBlameATransactionBehindReadableRecords) {
  read(0);
  write(20);
  open_from = 10;
  for (int reading = 0; reading < 10; ++reading) EXPECT_FALSE(read(0).open_transaction);
}

TEST_F(KafkaWaits, StartAgainWithARecreatedTopic) {
  write_gap(50);
  read(0);
  log.clear();
  write(20);
  EXPECT_EQ(read(0).lag, 20);
}

TEST_F(KafkaWaits, NeedReadPermissionOnlyForOlderRecords) {
  is_denied = true;
  write(20);
  read(0);
  EXPECT_THAT(read(5).unknown, testing::HasSubstr("need Read"));
  write(20);
  EXPECT_LT(read(20).age_ms.value(), 15'000);
  EXPECT_EQ(urgent + deferred, kPartitions);
}

}  // namespace
}  // namespace gantry::kafka
