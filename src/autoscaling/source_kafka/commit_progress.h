// Follows a group's commits from one reading to the next. Pure: time comes with the readings.
//
// Lag that is computed from committed offsets is a sawtooth: it rises between two commits even when the consumers keep
// up. Only its low points, just after each commit, show how far behind they really are.
#pragma once

#include <optional>
#include <vector>

#include "kafka/groups/group_lag.h"
#include "scaling/delay_status.h"

namespace gantry::source_kafka {

struct CommitProgress {
  using Duration = kafka::Clock::duration;

  // The last low point: records that the last commit left over although the reading before it had already seen them.
  std::int64_t lag_at_commit = 0;
  std::optional<std::int64_t> age_at_commit_ms;
  Duration uncertainty{};  // the time between the two readings around that commit

  Duration stalled_for{};  // with lag and without a commit; failed readings do not count

  int streak = 0;  // consecutive readings that each found a new commit
  Duration streak_length{};

  bool left_one = false;  // The last commit left one record, and is not yet in TrackedLag::short_commits.

  // Only for a Streams application with state.
  std::string owner{};  // the member's client id and host; empty: none or unknown
  bool moved = false;   // to that member, which has not committed here since

  // Whether the low point describes consumers that commit every `interval` better than the current lag does.
  bool is_between_commits(std::chrono::milliseconds interval) const;
  // The part of the partition's `lag` that the sawtooth explains.
  std::int64_t uncommitted(std::int64_t lag, std::chrono::milliseconds interval) const;
};

// A time in which a partition had records waiting and no commit.
struct CommitGap {
  CommitProgress::Duration seen{};        // from the first to the last reading that showed it
  CommitProgress::Duration resolution{};  // between two readings; the gap was longer by about this much

  auto operator<=>(const CommitGap&) const = default;
};

// The first and the last reading that showed one of several rebalances in a row.
struct Rebalances {
  kafka::Clock::time_point first_at;
  kafka::Clock::time_point last_at;
};

struct TrackedLag {
  kafka::GroupLag group;
  std::vector<CommitProgress> progress;  // one for each of group.partitions
  kafka::Clock::time_point read_at;

  // Evidence of consumers that are not visible as members: the readings that found a commit advanced, since the group
  // was last idle or its members left.
  int advances = 0;
  std::optional<kafka::Clock::time_point> idle_since{};  // no lag and no commit

  std::optional<Rebalances> rebalances{};  // empty once the group has stayed stable for a while

  std::optional<scaling::WorkloadSize> workload{};
  std::optional<CommitGap> resize_gap{};  // see pause_meter.h
  std::optional<CommitGap> scale_in_gap{};

  // How often a commit has stopped for good just before the last record, since any partition was last at its end.
  int short_commits = 0;

  // Whether the consumers commit the offset of the last handled record, instead of the next one.
  bool commits_one_too_low() const;
  // Whether the group is in a rebalance that can be expected to end.
  bool is_rebalancing() const;
};

// `previous` is the last successful reading, or null. `interrupted` says that a reading has failed since.
TrackedLag track_commits(const TrackedLag* previous, bool interrupted, kafka::GroupLag group,
                         kafka::Clock::time_point now);

}  // namespace gantry::source_kafka
