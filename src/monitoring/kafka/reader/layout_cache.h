// Caches which partitions of a group are assigned together, and fetches that for Kafka Streams. Every call blocks.
#pragma once

#include <map>
#include <span>
#include <string>

#include "kafka/client/admin_client.h"
#include "kafka/groups/group_lag.h"

namespace gantry::kafka {

class LayoutCache {
 public:
  static constexpr std::chrono::seconds kMaxAge{20};       // while the assignments stay the same
  static constexpr std::chrono::seconds kRetryAfter{5};    // a failed request
  static constexpr std::chrono::minutes kForgetAfter{10};  // without a reading

  explicit LayoutCache(AdminClient& admin) : admin_(admin) {}

  // Sets what LagQuery::with_tasks asks for. While a group rebalances or cannot be read, its last layout applies.
  void fill(std::span<GroupLag* const> groups, const ClusterMetadata& metadata);

 private:
  struct Entry {
    StreamsLayout layout;
    TaskGroups assigned_together;
    std::optional<std::string> per_topic_assignor;  // It was seen to balance each topic by itself.
    std::vector<GroupMember> members;               // when it was last requested
    Clock::time_point expires_at{};
    Clock::time_point used_at{};
  };

  void update_plain_group(const GroupLag& group, Clock::time_point now);

  AdminClient& admin_;
  std::map<std::string, Entry> entries_;
};

}  // namespace gantry::kafka
