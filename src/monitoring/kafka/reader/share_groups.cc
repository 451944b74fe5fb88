#include "kafka/reader/share_groups.h"

#include "kafka/groups/group_lag.h"

namespace gantry::kafka {
namespace {

// The first share group creates this topic. ACLs may hide all internal topics.
bool may_have_share_groups(const ClusterMetadata& metadata) {
  return metadata.topics.contains("__share_group_state") || !metadata.topics.contains("__consumer_offsets");
}

bool has_streams_topics(const std::string& group, const ClusterMetadata& metadata) {
  const std::string prefix = group + "-";
  for (auto next = metadata.topics.lower_bound(prefix);
       next != metadata.topics.end() && next->first.starts_with(prefix); ++next) {
    if (next->first.ends_with("-changelog") || is_repartition_topic(next->first, group)) return true;
  }
  return false;
}

}  // namespace

void ShareGroupCheck::forget() {
  groups_.reset();
  consumer_groups_.reset();
}

Result<void> ShareGroupCheck::refuse(const std::string& group, const ClusterMetadata& metadata) {
  if (!may_have_share_groups(metadata) || has_streams_topics(group, metadata)) return {};
  const auto shared = is_share_group(group);
  if (!shared) return std::unexpected(in_context("finding the type of group " + group, shared.error()));
  if (!*shared) return {};
  return fail(Errc::unimplemented,
              "group {} is a share group, whose lag Gantry cannot read (use kafka-share-groups.sh), or a Streams group "
              "before its first commit",
              group);
}

Result<bool> ShareGroupCheck::is_listed(const std::string& group) {
  if (!groups_) {
    auto listed = admin_.list_groups();
    if (!listed) return std::unexpected(listed.error());
    // The group's coordinator has just responded, so its list arrives within the full timeout.
    if (!listed->complete && admin_.wait() == Wait::briefly)
      return fail(Errc::timeout, "a broker did not list its groups");
    groups_ = std::move(*listed);
  }
  return groups_->names.contains(group);
}

Result<bool> ShareGroupCheck::is_share_group(const std::string& group) {
  if (auto listed = is_listed(group); !listed || !*listed) return listed;
  const auto commits = admin_.committed_offsets({{group, {}}}).front();
  if (!commits) return std::unexpected(commits.error());
  if (!commits->empty()) return false;
  if (!consumer_groups_) {
    auto names = admin_.list_consumer_groups();
    if (!names) return std::unexpected(names.error());
    consumer_groups_ = std::move(*names);
  }
  return !consumer_groups_->contains(group);
}

}  // namespace gantry::kafka
