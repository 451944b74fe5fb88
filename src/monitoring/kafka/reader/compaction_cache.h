// Fetches and caches whether topics are compacted. Every call blocks.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>

#include "kafka/client/admin_client.h"
#include "kafka/groups/group_lag.h"

namespace gantry::kafka {

class CompactionCache {
 public:
  static constexpr std::chrono::minutes kMaxAge{10};     // also of a refusal, which the broker logs each time
  static constexpr std::chrono::minutes kRetryAfter{1};  // another failure
  static constexpr std::size_t kTopicsPerCallMax = 256;  // the others follow in later calls

  explicit CompactionCache(AdminClient& admin) : admin_(admin) {}

  // Sets `is_compacted` of each group. If a topic's settings cannot be read, its last known ones apply.
  void fill(std::span<GroupLag* const> groups);

 private:
  struct Entry {
    std::optional<bool> is_compacted;
    Clock::time_point expires_at{};
  };

  AdminClient& admin_;
  std::map<std::string, Entry> entries_;
};

}  // namespace gantry::kafka
