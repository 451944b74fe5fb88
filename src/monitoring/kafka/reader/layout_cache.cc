#include "kafka/reader/layout_cache.h"

#include "net/clock.h"

namespace gantry::kafka {
namespace {

// An assignment keeps its time although the rebalance never comes, such as when the instance that planned it hangs.
bool is_long_overdue(std::optional<std::int64_t> rebalance_at_ms) {
  constexpr std::chrono::minutes kOverdueMax{10};
  const auto limit = std::chrono::system_clock::now() - kOverdueMax;
  return rebalance_at_ms && *rebalance_at_ms < net::to_ms(limit);
}

}  // namespace

// A group that was emptied may come back with another assignor, so only a rebalance keeps the last result.
void LayoutCache::update_plain_group(const GroupLag& group, Clock::time_point now) {
  Entry& entry = entries_[group.group];
  entry.used_at = now;
  if (group.description->rebalancing) return;
  if (entry.per_topic_assignor != group.description->assignor) entry.per_topic_assignor.reset();
  if (balances_each_topic(*group.description)) entry.per_topic_assignor = group.description->assignor;
  entry.assigned_together = task_groups_by_assignment(*group.description, entry.per_topic_assignor.has_value());
  if (group.description->members.empty()) return;
  entry.layout = {};
  entry.members.clear();
}

void LayoutCache::fill(std::span<GroupLag* const> groups, const ClusterMetadata& metadata) {
  const auto now = Clock::now();
  std::erase_if(entries_, [&](const auto& entry) { return now - entry.second.used_at > kForgetAfter; });
  std::set<std::string> outdated;
  for (GroupLag* group : groups) {
    const bool is_classic_streams = group->description && stream_threads_of(group->description->members);
    // Without members, only the names of its internal topics identify a Streams application.
    const bool has_members = group->description && !group->description->members.empty();
    group->is_streams = has_members ? is_classic_streams : has_internal_topics(group->group, metadata);
    if (group->description && !is_classic_streams) {
      update_plain_group(*group, now);
      continue;
    }
    group->has_state = !changelog_topics(group->group, metadata).empty();
    if (!is_classic_streams) continue;
    Entry& entry = entries_[group->group];
    entry.used_at = now;
    if (group->description->rebalancing || (entry.members == group->description->members && now < entry.expires_at))
      continue;
    entry.members = group->description->members;
    entry.expires_at = now + kRetryAfter;
    outdated.insert(group->group);
  }
  for (const auto& [group, assignments] : admin_.member_assignments(outdated)) {
    Entry& entry = entries_.at(group);
    entry.layout = parse_streams_layout(assignments).value_or(StreamsLayout());
    entry.expires_at = now + kMaxAge;
  }
  for (GroupLag* group : groups) {
    const auto entry = entries_.find(group->group);
    if (entry == entries_.end()) continue;
    auto& probing_at_ms = entry->second.layout.probing_rebalance_at_ms;
    if (!group->description || group->description->members.empty() || is_long_overdue(probing_at_ms))
      probing_at_ms.reset();
    group->streams = entry->second.layout;
    group->assigned_together = entry->second.assigned_together;
  }
}

}  // namespace gantry::kafka
