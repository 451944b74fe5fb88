#include "source_kafka/pause_meter.h"

#include <algorithm>
#include <set>

#include "kafka/groups/background_topics.h"

namespace gantry::source_kafka {
namespace {

// A member that commits and leaves records of this age behind is working off a backlog.
constexpr std::int64_t kBacklogAgeMs = 10'000;
constexpr std::chrono::seconds kGapResolutionMax{30};
constexpr std::chrono::seconds kCommitJitter{5};

std::optional<std::int64_t> member_count(const TrackedLag& reading) {
  if (!reading.group.description) return std::nullopt;
  return std::ssize(reading.group.description->members);
}

// The index of each partition's member, or -1. A group without visible assignments counts as one member.
std::vector<std::int64_t> owner_indexes(const kafka::GroupLag& group) {
  std::vector<std::int64_t> owners(group.partitions.size(), -1);
  for (std::int64_t member = 0; group.description && member < std::ssize(group.description->members); ++member) {
    for (const kafka::TopicPartition& partition : group.description->members[member].assignment) {
      const auto found = std::ranges::lower_bound(group.partitions, partition, {}, &kafka::PartitionLag::partition);
      if (found != group.partitions.end() && found->partition == partition)
        owners[found - group.partitions.begin()] = member;
    }
  }
  return owners;
}

}  // namespace

void PauseMeter::follow_size(const TrackedLag& before, const TrackedLag& now) {
  const bool has_workload = before.workload && now.workload;
  const auto from = has_workload ? std::optional<std::int64_t>(before.workload->desired) : member_count(before);
  const auto to = has_workload ? std::optional<std::int64_t>(now.workload->desired) : member_count(now);
  if (from == 0 || to == 0) {
    resize_.reset();  // Records wait for a start-up, not for a hand-over.
  } else if (from && to && from != to) {
    const bool continues =
        resize_ && resize_->is_scale_out == (to > from) && now.read_at - resize_->changed_at < kSettlingTime;
    if (!continues) {
      resize_ = Resize{.is_scale_out = to > from,
                       .started_at = now.read_at,
                       .changed_at = now.read_at,
                       .not_before = has_workload || to > from ? std::optional(before.read_at) : std::nullopt};
    }
    resize_->started_at = resize_->changed_at = now.read_at;
    resize_->is_assigned = resize_->has_commit = false;
  }
  if (!resize_ || now.read_at - resize_->started_at > kResizeTimeMax) return;

  const auto &was = before.group.description, &is = now.group.description;
  const bool is_reassigned = was && is && (is->rebalancing || was->rebalancing || was->members != is->members);
  if (is_reassigned || (has_workload && before.workload->ready != now.workload->ready)) {
    resize_->changed_at = now.read_at;
    resize_->has_commit = false;
  }
  if (is) {
    resize_->is_assigned = (resize_->is_assigned || is_reassigned) && !is->rebalancing;
  } else {
    resize_->is_assigned = has_workload && now.workload->ready.value_or(now.workload->desired) == now.workload->desired;
  }
}

// Whether its commit was already overdue at that time.
bool PauseMeter::was_stopped(std::size_t partition, Time at) const {
  return at - *waiting_since_[partition] > last_gaps_[partition] * 5 / 4 + kCommitJitter;
}

void PauseMeter::record_gap(std::size_t partition, Time last_seen, Time now) {
  Time since = *waiting_since_[partition];
  if (!resize_ || since > resize_->changed_at + kSettlingTime) return;
  if (resize_->not_before && was_stopped(partition, *resize_->not_before)) return;
  since = std::max(since, resize_->not_before.value_or(since));
  // A partition that is stuck for this long is blocked by a record.
  if (last_seen - since > kResizeTimeMax) return;
  const CommitGap gap{last_seen - since, std::min<CommitProgress::Duration>(now - last_seen, kGapResolutionMax)};
  resize_->longest = std::max(resize_->longest, gap);
}

void PauseMeter::follow_commits(const TrackedLag& before, const TrackedLag& now) {
  const std::vector<kafka::PartitionLag>& partitions = now.group.partitions;
  const std::set<std::string> background = kafka::find_background_topics(now.group);
  const std::vector<std::int64_t> owners = owner_indexes(now.group);
  std::set<std::int64_t> busy;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const kafka::PartitionLag& partition = partitions[i];
    std::optional<Time>& since = waiting_since_[i];
    const auto& last_commit = before.group.partitions[i].committed;
    if (!partition.lag || !partition.committed || background.contains(partition.partition.topic)) {
      since.reset();
      continue;
    }
    if (partition.committed != last_commit) {
      if (since) record_gap(i, before.read_at, now.read_at);
      last_gaps_[i] = now.read_at - since.value_or(before.read_at);
      if (resize_) resize_->has_commit = true;
      if (now.progress[i].lag_at_commit > 0 && partition.age_ms.value_or(kBacklogAgeMs) >= kBacklogAgeMs)
        busy.insert(owners[i]);
    }
    if (partition.lag == 0) {
      since.reset();
    } else if (!since || partition.committed != last_commit || partition.open_transaction) {
      since = now.read_at;
    }
  }
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (waiting_since_[i] && busy.contains(owners[i])) waiting_since_[i] = now.read_at;
  }
}

std::optional<CommitGap> PauseMeter::update(const TrackedLag& before, const TrackedLag& now, bool interrupted) {
  const bool has_same_partitions = std::ranges::equal(before.group.partitions, now.group.partitions, {},
                                                      &kafka::PartitionLag::partition, &kafka::PartitionLag::partition);
  if (interrupted || !has_same_partitions) waiting_since_.clear();
  waiting_since_.resize(now.group.partitions.size());
  last_gaps_.resize(waiting_since_.size(), kGapResolutionMax);
  follow_size(before, now);
  if (has_same_partitions) follow_commits(before, now);

  if (resize_ && resize_->is_assigned && resize_->has_commit) {
    // The result is complete once the group has settled, and every gap that began until then has ended.
    const Time settled_at = resize_->changed_at + kSettlingTime;
    const auto is_open = [&](const std::optional<Time>& since) {
      return since && *since <= settled_at && now.read_at - *since < kResizeTimeMax;
    };
    if (now.read_at > settled_at && std::ranges::none_of(waiting_since_, is_open))
      (resize_->is_scale_out ? scale_out_ : scale_in_) = Measurement{resize_->longest, resize_->changed_at};
  }
  std::optional<CommitGap> longest;
  for (std::optional<Measurement>* measured : {&scale_out_, &scale_in_}) {
    if (*measured && now.read_at - (*measured)->at >= kKeepFor) measured->reset();
    if (*measured) longest = std::max(longest, std::optional((*measured)->gap));
  }
  return longest;
}

double pause_s_of(CommitGap gap, std::chrono::seconds commit_interval) {
  if (gap.seen <= commit_interval) return 0;
  return std::chrono::duration<double>(gap.seen + gap.resolution - commit_interval).count();
}

}  // namespace gantry::source_kafka
