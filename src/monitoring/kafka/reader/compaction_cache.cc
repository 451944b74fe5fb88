#include "kafka/reader/compaction_cache.h"

#include <vector>

namespace gantry::kafka {

void CompactionCache::fill(std::span<GroupLag* const> groups) {
  if (groups.empty()) return;
  const auto now = Clock::now();
  std::erase_if(entries_, [&](const auto& entry) { return now > entry.second.expires_at + kMaxAge; });
  std::vector<std::string> outdated;
  for (const GroupLag* group : groups) {
    for (const auto partitions : group->by_topic()) {
      const std::string& topic = partitions.front().partition.topic;
      if (outdated.size() == kTopicsPerCallMax || is_repartition_topic(topic, group->group)) continue;
      Entry& entry = entries_[topic];
      if (now < entry.expires_at) continue;
      entry.expires_at = now + kRetryAfter;
      outdated.push_back(topic);
    }
  }
  const auto configs = admin_.topic_configs(outdated);
  for (std::size_t i = 0; i < outdated.size(); ++i) {
    Entry& entry = entries_.at(outdated[i]);
    if (configs[i] || configs[i].error().code == Errc::permission_denied) entry.expires_at = now + kMaxAge;
    if (!configs[i]) continue;
    const auto policy = configs[i]->find("cleanup.policy");
    entry.is_compacted = policy != configs[i]->end() && policy->second.contains("compact");
  }
  for (GroupLag* group : groups) {
    for (const auto partitions : group->by_topic()) {
      const auto entry = entries_.find(partitions.front().partition.topic);
      if (entry != entries_.end() && entry->second.is_compacted)
        group->is_compacted[entry->first] = *entry->second.is_compacted;
    }
  }
}

}  // namespace gantry::kafka
