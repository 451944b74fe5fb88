#include "kafka/reader/offset_expiry.h"

#include <algorithm>
#include <vector>

#include "base/parse_number.h"
#include "net/clock.h"

namespace gantry::kafka {
namespace {

// Only a Streams group of KIP-1071 has commits but no description.
bool expires_by_commit(const GroupLag& group) {
  return group.description ? !group.description->is_classic : group.description.error().code == Errc::not_found;
}

}  // namespace

void OffsetExpiry::fill(std::span<GroupLag* const> groups, const ClusterMetadata& metadata) {
  if (groups.empty()) return;
  if (Clock::now() >= retention_expires_at_) read_retention(metadata);
  std::vector<PartitionLag*> committed;
  for (GroupLag* group : groups) {
    group->offsets_retention = retention_;
    if (!expires_by_commit(*group)) continue;
    for (PartitionLag& one : group->partitions) {
      if (one.committed && one.log_end) committed.push_back(&one);
    }
  }
  read_recent_offsets(committed);
  for (PartitionLag* one : committed) one->commit_may_expire = one->committed <= recent_from_.at(one->partition);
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

}  // namespace gantry::kafka
