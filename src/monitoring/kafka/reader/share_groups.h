// Recognizes share groups (KIP-932). They have no committed offsets, so they would look like a new consumer group with
// all records waiting. librdkafka does not report a group's type, so it is found by elimination.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "kafka/client/admin_client.h"

namespace gantry::kafka {

class ShareGroupCheck {
 public:
  explicit ShareGroupCheck(AdminClient& admin) : admin_(admin) {}

  // For a group that cannot be described. Fails with `unimplemented` if it is a share group, or a Streams group
  // (KIP-1071) that cannot be told from one: it has neither a commit nor an internal topic.
  Result<void> refuse(const std::string& group, const ClusterMetadata& metadata);

  void forget();  // the cached lists of groups

 private:
  Result<bool> is_listed(const std::string& group);
  Result<bool> is_share_group(const std::string& group);

  AdminClient& admin_;
  std::optional<GroupNames> groups_;
  std::optional<std::set<std::string>> consumer_groups_;
};

}  // namespace gantry::kafka
