// Fetches and caches the layouts of Kafka Streams applications. Every call blocks.
#pragma once

#include <map>
#include <span>
#include <string>

#include "kafka/admin_client.h"
#include "kafka/group_lag.h"

namespace gantry::kafka {

class LayoutCache {
 public:
  static constexpr std::chrono::seconds kMaxAge{20};       // while the assignments stay the same
  static constexpr std::chrono::seconds kRetryAfter{5};    // a failed request
  static constexpr std::chrono::minutes kForgetAfter{10};  // without a reading

  explicit LayoutCache(AdminClient& admin) : admin_(admin) {}

  // Sets `has_state` and `streams` of each group. While a group rebalances or cannot be read, its last layout applies.
  void fill(std::span<GroupLag* const> groups, const ClusterMetadata& metadata);

 private:
  struct Entry {
    StreamsLayout layout;
    std::vector<GroupMember> members;  // when it was last requested
    Clock::time_point expires_at{};
    Clock::time_point used_at{};
  };

  AdminClient& admin_;
  std::map<std::string, Entry> entries_;
};

}  // namespace gantry::kafka
