#include "kafka/reader/current_topics.h"

#include "base/sweep.h"
#include "kafka/groups/background_topics.h"

namespace gantry::kafka {

std::set<std::string> generated_topics(const std::string& group, const std::set<std::string>& inputs,
                                       const ClusterMetadata& metadata) {
  std::set<std::string> topics;
  const auto add_with_prefix = [&](const std::string& prefix) {
    for (auto next = metadata.topics.lower_bound(prefix);
         next != metadata.topics.end() && next->first.starts_with(prefix); ++next) {
      if (is_repartition_topic(next->first, group) || is_retry_topic(next->first, inputs)) topics.insert(next->first);
    }
  };
  add_with_prefix(group + "-");
  for (const std::string& input : inputs) add_with_prefix(input);
  return topics;
}

std::optional<std::set<std::string>> CurrentTopics::update(const std::string& group,
                                                           const Result<GroupDescription>& description,
                                                           Clock::time_point now) {
  std::set<std::string> assigned;
  if (description) {
    for (const GroupMember& member : description->members) {
      for (const TopicPartition& partition : member.assignment) assigned.insert(partition.topic);
    }
  }
  const auto is_old = [now](const Entry& entry) { return now - entry.read_at > kForgetAfter; };
  const std::lock_guard lock(mutex_);
  if (!assigned.empty() && !description->rebalancing) {
    sweep_before_insert(groups_, group, is_old);
    groups_[group] = {assigned, now};
    return assigned;
  }
  const auto known = groups_.find(group);
  if (known == groups_.end() || is_old(known->second)) return std::nullopt;
  known->second.read_at = now;
  known->second.topics.merge(assigned);
  return known->second.topics;
}

}  // namespace gantry::kafka
