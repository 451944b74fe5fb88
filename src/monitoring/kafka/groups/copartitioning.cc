#include "kafka/groups/copartitioning.h"

#include <algorithm>
#include <functional>
#include <set>
#include <vector>

namespace gantry::kafka {

bool balances_each_topic(const GroupDescription& group) {
  if (group.assignor == "range") return true;
  // These move partitions in several steps, and are uneven in between.
  if (group.members.empty() || group.assignor.contains("cooperative") || group.assignor == "uniform") return false;
  const auto [fewest, most] =
      std::ranges::minmax_element(group.members, {}, [](const auto& one) { return one.assignment.size(); });
  if (most->assignment.size() <= fewest->assignment.size() + 1) return false;
  // Different subscriptions also leave an imbalance, but do not give partition N of every topic to one member.
  std::map<std::int32_t, const GroupMember*> owners;
  for (const GroupMember& member : group.members) {
    for (const TopicPartition& partition : member.assignment) {
      if (owners.try_emplace(partition.id, &member).first->second != &member) return false;
    }
  }
  return true;
}

TaskGroups task_groups_by_assignment(const GroupDescription& group, bool did_before) {
  const bool keeps_together = did_before || balances_each_topic(group);
  struct Owners {
    std::string topic;
    std::set<std::size_t> members;
  };
  std::map<std::string, std::set<std::size_t>> by_topic;
  for (std::size_t i = 0; i < group.members.size(); ++i) {
    for (const TopicPartition& partition : group.members[i].assignment) by_topic[partition.topic].insert(i);
  }
  std::vector<Owners> topics;
  topics.reserve(by_topic.size());
  for (auto& [topic, members] : by_topic) topics.push_back({topic, std::move(members)});
  std::ranges::stable_sort(topics, std::greater(), [](const Owners& one) { return one.members.size(); });

  // Such an assignor fills the subscribers in one order, so a smaller topic's owners also own the largest topic.
  TaskGroups numbers;
  std::vector<const Owners*> largest;
  for (const Owners& topic : topics) {
    const auto has_its_owners = [&](const Owners* one) { return std::ranges::includes(one->members, topic.members); };
    const auto found = keeps_together ? std::ranges::find_if(largest, has_its_owners) : largest.end();
    numbers[topic.topic] = static_cast<std::int32_t>(found - largest.begin());
    if (found == largest.end()) largest.push_back(&topic);
  }
  return numbers;
}

std::vector<Listener> listeners_by_assignment(const GroupDescription& group) {
  if (group.rebalancing || group.members.empty()) return {};
  // The range assignor gives a subscriber each of its topics, and the others even out the partitions of equal subscribers.
  const auto [fewest, most] =
      std::ranges::minmax_element(group.members, {}, [](const auto& one) { return one.assignment.size(); });
  const bool differ = group.assignor == "range" || most->assignment.size() > fewest->assignment.size() + 1;
  std::vector<Listener> listeners;
  for (const GroupMember& member : group.members) {
    if (member.assignment.empty()) continue;
    Listener merged{.members = 1};
    for (const TopicPartition& partition : member.assignment) merged.topics.insert(partition.topic);
    std::erase_if(listeners, [&](const Listener& other) {
      if (differ &&
          std::ranges::none_of(other.topics, [&](const auto& topic) { return merged.topics.contains(topic); }))
        return false;
      merged.topics.insert(other.topics.begin(), other.topics.end());
      merged.members += other.members;
      return true;
    });
    listeners.push_back(std::move(merged));
  }
  std::ranges::sort(listeners, {}, &Listener::topics);
  return listeners;
}

}  // namespace gantry::kafka
