#include "kafka/reader/offset_expiry.h"

#include <algorithm>
#include <vector>

#include "base/parse_number.h"
#include "net/clock.h"

namespace gantry::kafka {
namespace {

// Only a Streams group of KIP-1071 has commits but no description.
bool expires_by_commit(const GroupLag& group) {
  if (!group.description) return group.description.error().code == Errc::not_found;
  return !group.description->is_classic || group.description->is_simple;
}

}  // namespace

void OffsetExpiry::fill(std::span<GroupLag* const> groups, const ClusterMetadata& metadata) {
  if (groups.empty()) return;
  if (Clock::now() >= retention_expires_at_) read_retention(metadata);
  std::vector<PartitionLag*> committed;
  for (GroupLag* group : groups) {
    group->offsets_retention = retention_;
    group->expires_by_commit = expires_by_commit(*group);
    const bool may_be_shared = !std::ranges::includes(group->topics(), group->assigned_topics);
    if (!group->expires_by_commit && !may_be_shared) continue;
    for (PartitionLag& one : group->partitions) {
      if (one.committed && one.log_end) committed.push_back(&one);
    }
  }
  read_recent_offsets(committed);
  std::erase_if(committed, [&](const PartitionLag* one) { return one->committed > recent_from_.at(one->partition); });
  read_log_starts(committed);
  for (PartitionLag* one : committed) {
    // Without the commit, such a consumer would start at the same offset.
    const bool is_at_start = one->policy == ResetPolicy::earliest && one->committed <= log_starts_.at(one->partition);
    one->commit_may_expire = !is_at_start;
  }
}

void OffsetExpiry::read_retention(const ClusterMetadata& metadata) {
  if (metadata.brokers.empty()) return;
  const bool is_known = metadata.brokers.contains(metadata.reported_by);
  const auto config = admin_.broker_config(is_known ? metadata.reported_by : metadata.brokers.begin()->first);
  const bool may_succeed = !config && is_retryable(config.error());
  retention_expires_at_ = Clock::now() + (may_succeed ? kRetryAfter : kRetentionMaxAge);
  if (!config) return;
  const auto setting = config->find("offsets.retention.minutes");
  const auto minutes = setting == config->end() ? std::nullopt : parse_number<std::int32_t>(setting->second);
  if (minutes > 0) retention_ = std::chrono::minutes(*minutes);
}

void OffsetExpiry::read_recent_offsets(std::span<PartitionLag* const> partitions) {
  if (Clock::now() >= offsets_expire_at_) {
    recent_from_.clear();
    log_starts_.clear();
    offsets_expire_at_ = Clock::now() + std::min<Clock::duration>(kOffsetsMaxAge, retention_ / 12);
  }
  std::vector<TopicPartition> unread;
  for (const PartitionLag* one : partitions) {
    // Without a recent record, the next one to be written is the first.
    if (recent_from_.try_emplace(one->partition, *one->log_end).second) unread.push_back(one->partition);
  }
  const auto now_ms = net::unix_now_ms();
  const std::int64_t since_ms = std::max<std::int64_t>(0, now_ms - (retention_.count() / 2));
  for (const auto& [partition, offset] : admin_.offsets_since(unread, since_ms)) recent_from_[partition] = *offset;
}

void OffsetExpiry::read_log_starts(std::span<PartitionLag* const> partitions) {
  std::vector<TopicPartition> unread;
  for (const PartitionLag* one : partitions) {
    if (one->policy == ResetPolicy::earliest && log_starts_.try_emplace(one->partition, 0).second)
      unread.push_back(one->partition);
  }
  if (unread.empty()) return;
  for (const auto& [partition, offset] : admin_.log_offsets(unread, LogEdge::start))
    log_starts_[partition] = offset.value_or(0);
}

}  // namespace gantry::kafka
