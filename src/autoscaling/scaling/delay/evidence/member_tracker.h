// Tells a group's replicas from its members. Members stay for a while after their pod has gone, and a pod can hold
// several.
#pragma once

#include <optional>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

class MemberTracker {
 public:
  explicit MemberTracker(int32_t consumers_per_replica) : consumers_per_replica_(consumers_per_replica) {}

  // `current` is the size at the previous reading, or 0. Times must not decrease.
  GroupSize update(const FlowSample& sample, int32_t current = 0);

 private:
  bool has_new_pods(const FlowSample& sample);
  bool has_departed(const FlowSample& sample, int32_t listed, int32_t current);
  std::optional<int32_t> members_of(const FlowSample& sample);
  int32_t members_per_host(const FlowSample& sample);
  std::string warning_for(const FlowSample& sample, std::optional<int32_t> members);

  int32_t consumers_per_replica_;
  std::optional<int32_t> members_;
  int64_t members_seen_ms_ = 0;
  std::optional<int32_t> members_per_host_;  // 1 once the hosts have differed for long
  int64_t hosts_agreed_ms_ = 0;
  std::optional<int64_t> workload_agreed_ms_;
  std::optional<GroupSize> last_;
  std::optional<int32_t> counted_;         // the members at last_
  std::vector<uint64_t> earlier_members_;  // sorted; of the first sample, or the one that last showed new pods
  bool is_incomplete_ = false;             // the last sample
  bool is_rebalancing_ = false;
  std::optional<int64_t> no_surplus_ms_;  // when the group last listed no more replicas than ran
};

}  // namespace gantry::scaling
