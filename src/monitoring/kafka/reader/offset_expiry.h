// Finds out when the brokers may delete the offsets of a group without members. Every call blocks.
//
// A classic group's retention starts when its last member leaves, so any member renews it. For the groups of KIP-848
// and KIP-1071, and for consumers that call assign(), it starts at each partition's last commit. So it does for a topic
// without members in a group that has others. Brokers do not show that time, but a commit is newer than the records
// before it.
#pragma once

#include <chrono>
#include <map>
#include <span>

#include "kafka/client/admin_client.h"
#include "kafka/groups/group_lag.h"

namespace gantry::kafka {

class OffsetExpiry {
 public:
  // Kafka's default, which is assumed while offsets.retention.minutes cannot be read.
  static constexpr std::chrono::milliseconds kDefaultRetention = std::chrono::days(7);
  static constexpr std::chrono::hours kRetentionMaxAge{1};  // Also of a refusal, which the broker logs each time.
  static constexpr std::chrono::minutes kRetryAfter{1};     // Another failure.
  static constexpr std::chrono::minutes kOffsetsMaxAge{10};

  explicit OffsetExpiry(AdminClient& admin) : admin_(admin) {}

  // Sets `offsets_retention` and `expires_by_commit` of each group. If that holds, or if the group has further topics,
  // it sets `commit_may_expire` where a commit may be older than half of the retention, and its loss would matter.
  void fill(std::span<GroupLag* const> groups, const ClusterMetadata& metadata);

 private:
  void read_retention(const ClusterMetadata& metadata);
  void read_recent_offsets(std::span<PartitionLag* const> partitions);
  void read_log_starts(std::span<PartitionLag* const> partitions);

  AdminClient& admin_;
  std::chrono::milliseconds retention_ = kDefaultRetention;
  Clock::time_point retention_expires_at_{};
  std::map<TopicPartition, std::int64_t> recent_from_;  // The first offset that is newer than half of the retention.
  std::map<TopicPartition, std::int64_t> log_starts_;   // They expire with those.
  Clock::time_point offsets_expire_at_{};
};

}  // namespace gantry::kafka
