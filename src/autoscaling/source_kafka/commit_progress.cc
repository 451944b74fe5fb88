#include "source_kafka/commit_progress.h"

#include <algorithm>
#include <map>

namespace gantry::source_kafka {
namespace {

// A rebalance adds a commit or two, so a shorter streak says nothing about the commit interval.
constexpr int kTellingStreak = 4;
// Consumers without work do not commit, so after this long nothing shows that they are still there.
constexpr std::chrono::seconds kGroupIdleAfter{2};
constexpr int kTellingShortCommits = 3;
constexpr std::chrono::seconds kShortCommitStands{10};
constexpr std::chrono::seconds kStableAfter{20};
constexpr std::chrono::minutes kRebalanceTimeMax{5};  // the default of max.poll.interval.ms

CommitProgress after_commit(const CommitProgress& progress, const kafka::PartitionLag& before,
                            const kafka::PartitionLag& now, CommitProgress::Duration elapsed) {
  const std::int64_t arrived = std::max<std::int64_t>(0, *now.log_end - *before.log_end);
  CommitProgress next;
  next.lag_at_commit = std::max<std::int64_t>(0, *now.lag - arrived);
  next.age_at_commit_ms = next.lag_at_commit > 0 ? now.age_ms : 0;
  next.left_one = now.lag == 1;
  next.uncertainty = elapsed;
  next.streak = progress.streak + 1;
  next.streak_length = progress.streak_length + elapsed;
  return next;
}

CommitProgress without_commit(CommitProgress progress, bool was_behind, CommitProgress::Duration elapsed) {
  if (was_behind) progress.stalled_for += elapsed;
  progress.streak = 0;
  progress.streak_length = {};
  return progress;
}

// The index of the partition in an earlier reading, if its lag was known there.
std::optional<std::size_t> find_known(const TrackedLag* reading, const kafka::TopicPartition& partition) {
  if (reading == nullptr) return std::nullopt;
  const auto& all = reading->group.partitions;
  const auto found = std::ranges::lower_bound(all, partition, {}, &kafka::PartitionLag::partition);
  if (found == all.end() || found->partition != partition || !found->lag) return std::nullopt;
  return found - all.begin();
}

bool has_members(const kafka::GroupLag& group) { return group.description && !group.description->members.empty(); }

void track_activity(const TrackedLag& previous, TrackedLag& now) {
  if (has_members(previous.group) || has_members(now.group)) return;
  const auto& partitions = now.group.partitions;
  const bool advanced = std::ranges::any_of(partitions, [&](const kafka::PartitionLag& one) {
    const auto index = find_known(&previous, one.partition);
    return index && one.committed > previous.group.partitions[*index].committed;
  });
  now.advances = std::min(previous.advances + (advanced ? 1 : 0), kTellingStreak);
  if (!std::ranges::all_of(partitions, [](const kafka::PartitionLag& one) { return one.lag == 0; })) return;
  now.idle_since = advanced ? now.read_at : previous.idle_since.value_or(now.read_at);
  if (now.read_at - *now.idle_since >= kGroupIdleAfter) now.advances = 0;
}

// Consumers that assign their partitions themselves are no members, and librdkafka cannot describe every kind of group.
// In a group that is known to be empty, a single commit may be an administrator's.
bool has_consumers(const TrackedLag& reading) {
  return has_members(reading.group) || reading.advances >= (reading.group.description ? 2 : 1);
}

// During a rebalance, the brokers report no assignments.
void track_owners(const TrackedLag* previous, TrackedLag& now) {
  if (!now.group.has_state || !now.group.description) return;
  std::map<kafka::TopicPartition, std::string> owners;
  for (const kafka::GroupMember& member : now.group.description->members) {
    for (const kafka::TopicPartition& partition : member.assignment)
      owners[partition] = member.client_id + "@" + member.host;
  }
  for (std::size_t i = 0; i < now.progress.size(); ++i) {
    const kafka::PartitionLag& partition = now.group.partitions[i];
    CommitProgress& progress = now.progress[i];
    progress.owner = owners[partition.partition];
    const auto index = find_known(previous, partition.partition);
    if (!index) continue;
    const CommitProgress& before = previous->progress[*index];
    if (now.group.description->rebalancing) progress.owner = before.owner;
    progress.moved = progress.owner != before.owner ||
                     (before.moved && partition.committed == previous->group.partitions[*index].committed);
  }
}

// A group that rebalances again and again is stable for a moment in between.
void track_rebalances(const TrackedLag* previous, TrackedLag& now) {
  if (previous != nullptr) now.rebalances = previous->rebalances;
  if (now.group.description && now.group.description->rebalancing) {
    now.rebalances = Rebalances{now.rebalances ? now.rebalances->first_at : now.read_at, now.read_at};
  } else if (now.rebalances && now.read_at - now.rebalances->last_at > kStableAfter) {
    now.rebalances.reset();
  }
}

// A slow handler also leaves one record for a while, but it then reaches the end.
void track_short_commits(const TrackedLag& previous, TrackedLag& now) {
  const auto is_at_end = [](const kafka::PartitionLag& one) {
    return one.committed > 0 && one.committed == one.log_end;
  };
  if (std::ranges::any_of(now.group.partitions, is_at_end)) return;
  now.short_commits = previous.short_commits;
  for (std::size_t i = 0; i < now.progress.size(); ++i) {
    CommitProgress& progress = now.progress[i];
    if (!progress.left_one || now.group.partitions[i].lag != 1 || progress.stalled_for < kShortCommitStands) continue;
    progress.left_one = false;
    now.short_commits = std::min(now.short_commits + 1, kTellingShortCommits);
  }
}

}  // namespace

bool TrackedLag::commits_one_too_low() const { return short_commits >= kTellingShortCommits; }

bool TrackedLag::is_rebalancing() const {
  return rebalances && rebalances->last_at == read_at && read_at - rebalances->first_at < kRebalanceTimeMax;
}

bool CommitProgress::is_between_commits(std::chrono::milliseconds interval) const {
  const auto overdue_after = interval * 5 / 4;
  // Consumers that commit between any two readings show no sawtooth.
  const bool commits_faster = streak >= kTellingStreak && streak_length / (streak - 1) < interval * 9 / 10;
  return stalled_for < overdue_after && uncertainty < overdue_after && !commits_faster;
}

std::int64_t CommitProgress::uncommitted(std::int64_t lag, std::chrono::milliseconds interval) const {
  return is_between_commits(interval) ? std::max<std::int64_t>(0, lag - lag_at_commit) : 0;
}

TrackedLag track_commits(const TrackedLag* previous, bool interrupted, kafka::GroupLag group,
                         kafka::Clock::time_point now) {
  TrackedLag tracked{std::move(group), {}, now};
  if (previous != nullptr) track_activity(*previous, tracked);
  track_rebalances(previous, tracked);
  const bool consumers = has_consumers(tracked);
  tracked.progress.reserve(tracked.group.partitions.size());
  for (const kafka::PartitionLag& partition : tracked.group.partitions) {
    CommitProgress& progress = tracked.progress.emplace_back();
    const auto index = partition.lag > 0 ? find_known(previous, partition.partition) : std::nullopt;
    if (index) {
      const kafka::PartitionLag& before = previous->group.partitions[*index];
      const auto elapsed = now - previous->read_at;
      progress = partition.committed == before.committed
                     ? without_commit(previous->progress[*index], before.lag > 0 && !interrupted, elapsed)
                     : after_commit(previous->progress[*index], before, partition, elapsed);
    }
    // Without history, or without consumers, none of the lag can be assumed to be processed already.
    if (!index || !consumers) {
      progress.lag_at_commit = partition.lag.value_or(0);
      progress.age_at_commit_ms = partition.age_ms;
    }
  }
  track_owners(previous, tracked);
  if (previous != nullptr) track_short_commits(*previous, tracked);
  return tracked;
}

}  // namespace gantry::source_kafka
