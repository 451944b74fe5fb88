// The lag of a consumer group, and the arithmetic that derives it from offsets. Pure.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "backlog/held.h"
#include "backlog/reading.h"
#include "kafka/groups/copartitioning.h"
#include "kafka/groups/streams_layout.h"
#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

// Where a consumer starts in a partition without a committed offset: its auto.offset.reset.
enum class ResetPolicy { earliest, latest };

inline constexpr std::string_view kLowCommitAdvice =
    "the consumers seem to commit the offset of the last handled record; commit that offset plus 1, or each rebalance "
    "repeats a record and the lag never reaches 0";

struct PartitionLag {
  TopicPartition partition;
  std::int32_t leader = kNoLeader;
  ResetPolicy policy = ResetPolicy::earliest;

  bool never_committed = false;
  std::optional<std::int64_t> committed;
  std::optional<std::int64_t> log_start;  // not read when the group is at the end
  std::optional<std::int64_t> log_end;

  std::optional<std::int64_t> lag;
  std::optional<std::int64_t> age_ms;  // of the oldest unconsumed record; 0 without lag
  bool open_transaction = false;       // that record is not yet visible to read_committed consumers
  std::string unknown;                 // why the lag is empty, or else the age
  std::int64_t before_record = 0;      // of the lag: offsets before that record, such as a transaction marker

  // With LagQuery::for_trigger: a commit beyond the log's end. The partition then counts as one without a commit.
  std::optional<std::int64_t> invalid_commit{};
  bool commit_may_expire = false;  // with LagQuery::with_expiry; see reader/offset_expiry.h

  // Where the group will continue. Requires a known lag.
  Position position() const { return {partition, *log_end - *lag}; }
};

// Whether its lag is unknown because its leader did not give its offsets.
inline bool is_offline(const PartitionLag& partition) { return !partition.lag && !partition.log_end; }

struct GroupLag {
  std::string group;
  std::vector<PartitionLag> partitions;  // sorted by topic and id
  Result<GroupDescription> description;

  // With LagQuery::with_tasks.
  bool is_streams = false;
  bool has_state = false;  // a Streams application with changelog topics
  StreamsLayout streams{};
  TaskGroups assigned_together{};  // of a group that is no Streams application; empty: unknown
  // With LagQuery::with_compaction. A topic is missing if it is internal, or its settings could not be read.
  std::map<std::string, bool> is_compacted{};
  std::map<std::string, double> record_shares{};  // the same; only topics with many transaction markers are listed
  // With LagQuery::for_trigger. They have no partitions here, so the lag is only a lower bound.
  std::set<std::string> missing_topics{};
  bool hides_topic = false;                 // One of them may exist, because this user may not describe it.
  std::set<std::string> assigned_topics{};  // the same; of the last assignment that was seen
  std::optional<std::chrono::milliseconds> offsets_retention{};  // with LagQuery::with_expiry
  bool expires_by_commit = false;                                // the same

  bool has_commits() const;
  std::set<std::string> topics() const;
  std::vector<std::span<const PartitionLag>> by_topic() const;
};

Error missing_topic_error(const std::string& topic);

// A consumer does not use a commit beyond the log's end, so this moves it to `invalid_commit`. Where the consumer will
// start instead is unknown, so no record counts.
void set_aside_invalid_commit(PartitionLag& partition);

// Sets `lag` from the offsets. The commit must have been read before the log end.
void compute_lag(PartitionLag& partition);

// Refines a positive lag with the result of a probe at position().
void apply_probe(PartitionLag& partition, const Result<NextRecord>& record, std::int64_t now_unix_ms);

// Numbers every topic of the group. A topic that no assignment shows gets a number of its own, because a group that is
// wrongly taken to be co-partitioned would be denied replicas that it needs.
TaskGroups task_groups_of(const GroupLag& group);

// Why a Streams application cannot use its members yet, and the setting that shortens the wait; or empty. `restoring`
// counts the partitions whose tasks are restoring their state, which only successive readings show.
std::string what_group_awaits(const GroupLag& group, std::int64_t restoring = 0);

// The default max.poll.records, if the members are Java consumers that rebalance cooperatively in a classic group.
// Otherwise 0, also during a rebalance if that hides the assignor.
std::int32_t cooperative_poll_records(const GroupLag& group);

// Sums up `partitions` of `group`. A queue is a partition, and its broker is the leader's id.
lag::LagReading to_reading(const GroupLag& group, std::span<const PartitionLag> partitions);

// One reading for each topic, with what a delay target needs to know about tasks and members. Without `background`, those
// topics are detected. With it, the members that read only those topics are also left out.
std::vector<lag::LagReading> to_topic_readings(const GroupLag& group, std::int64_t restoring = 0,
                                               const std::optional<std::set<std::string>>& background = {});

// The lag of each member. Fails when the members or their assignments are unknown.
Result<lag::HeldLag> lag_per_member(const GroupLag& group);

}  // namespace gantry::kafka
