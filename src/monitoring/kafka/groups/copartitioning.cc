#include "kafka/groups/copartitioning.h"

#include <algorithm>
#include <functional>
#include <set>
#include <vector>

namespace gantry::kafka {

TaskGroups task_groups_by_assignment(const GroupDescription& group) {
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

  // The range assignor fills the subscribers in one order, so a smaller topic's owners also own the largest topic.
  TaskGroups numbers;
  std::vector<const Owners*> largest;
  for (const Owners& topic : topics) {
    const auto has_its_owners = [&](const Owners* one) { return std::ranges::includes(one->members, topic.members); };
    const auto found = group.assignor == "range" ? std::ranges::find_if(largest, has_its_owners) : largest.end();
    numbers[topic.topic] = static_cast<std::int32_t>(found - largest.begin());
    if (found == largest.end()) largest.push_back(&topic);
  }
  return numbers;
}

}  // namespace gantry::kafka
