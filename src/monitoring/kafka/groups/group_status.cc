#include "kafka/groups/group_status.h"

#include <algorithm>
#include <array>
#include <utility>

namespace gantry::kafka {

std::string_view to_string(GroupStatus status) {
  constexpr std::array<std::string_view, 4> kNames{"ok", "behind", "stalled", "stopped"};
  return kNames.at(std::to_underlying(status));
}

std::set<TopicPartition> passed_over_partitions(const GroupLag& group) {
  const auto has_no_commit = [](const PartitionLag& one) { return one.never_committed && one.lag > 0; };
  if (!group.description || std::ranges::none_of(group.partitions, has_no_commit)) return {};
  std::set<TopicPartition> passed_over;
  for (const GroupMember& member : group.description->members) {
    bool commits = false;
    std::vector<TopicPartition> without;
    for (const TopicPartition& partition : member.assignment) {
      const auto one = std::ranges::lower_bound(group.partitions, partition, {}, &PartitionLag::partition);
      if (one == group.partitions.end() || one->partition != partition) continue;
      commits |= one->committed.has_value();
      if (has_no_commit(*one)) without.push_back(partition);
    }
    if (commits) passed_over.insert(without.begin(), without.end());
  }
  return passed_over;
}

StatusTracker::History StatusTracker::continued(const History& before, History now, Clock::duration window) {
  now.verdict = before.verdict;
  if (before.drained) return now;
  const bool late = now.waiting_since - before.waiting_since >= window;
  if (now.committed >= before.awaited_end) {
    now.verdict = late ? GroupStatus::behind : GroupStatus::ok;
    return now;
  }
  if (late) now.verdict = GroupStatus::behind;
  if (now.committed == before.committed) now.committed_at = before.committed_at;
  now.awaited_end = before.awaited_end;
  now.waiting_since = before.waiting_since;
  return now;
}

std::optional<GroupStatus> StatusTracker::update(const GroupLag& group, Clock::duration window, Clock::time_point now) {
  const bool empty = group.description && group.description->members.empty();
  const std::set<TopicPartition> passed_over = passed_over_partitions(group);
  std::map<TopicPartition, History> next;
  GroupStatus worst = GroupStatus::ok;
  bool undecided = false;
  for (const PartitionLag& one : group.partitions) {
    if (!one.lag) {
      undecided = true;
      continue;
    }
    History history{*one.log_end, now, one.committed, now, one.lag == 0, {}};
    const auto known = partitions_.find(one.partition);
    if (one.lag == 0) {
      history.verdict = GroupStatus::ok;
    } else if (known != partitions_.end() && known->second.awaited_end <= *one.log_end) {  // not recreated
      history = continued(known->second, history, window);
    }
    if (passed_over.contains(one.partition) && history.awaited_end == *one.log_end) {
      history.waiting_since = history.committed_at = now;  // the wait begins with its first new record
    } else if (now - history.committed_at >= window) {
      worst = std::max(worst, empty ? GroupStatus::stopped : GroupStatus::stalled);
    } else if (history.verdict) {
      worst = std::max(worst, *history.verdict);
    } else {
      undecided = true;
    }
    next.emplace_hint(next.end(), one.partition, history);
  }
  partitions_ = std::move(next);
  if (undecided && worst == GroupStatus::ok) return std::nullopt;
  return worst;
}

}  // namespace gantry::kafka
