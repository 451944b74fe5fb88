#include "init/group_facts.h"

#include <algorithm>

namespace gantry::init {

Result<void> GroupFacts::check_shares_queues() const {
  if (broadcasts) return fail(Errc::unimplemented, "{}", lag::kBroadcasts);
  return {};
}

Topics GroupFacts::topic_names() const {
  Topics names;
  for (const auto& [name, topic] : topics) names.insert(name);
  return names;
}

std::int32_t GroupFacts::most_queues() const {
  std::int32_t most = 0;
  for (const auto& [name, topic] : topics) most = std::max(most, topic.queues);
  return most;
}

std::int32_t GroupFacts::all_queues() const {
  std::int32_t all = 0;
  for (const auto& [name, topic] : topics) all += topic.queues;
  return all;
}

std::int32_t GroupFacts::tasks() const {
  std::map<std::int32_t, std::int32_t> by_group;
  for (const auto& [name, topic] : topics) {
    if (!topic.background) by_group[topic.task_group] = std::max(by_group[topic.task_group], topic.queues);
  }
  std::int32_t all = 0;
  for (const auto& [number, count] : by_group) all += count;
  return all;
}

std::int32_t GroupFacts::tasks_if_inputs_joined() const {
  GroupFacts joined = *this;
  for (auto& [name, topic] : joined.topics) {
    if (!topic.internal) topic.task_group = -1;
  }
  return std::min(tasks(), joined.tasks());
}

Topics GroupFacts::input_topics() const {
  const bool has_input = std::ranges::any_of(topics, [](const auto& entry) { return !entry.second.internal; });
  Topics inputs;
  for (const auto& [name, topic] : topics) {
    if (!topic.background && (!topic.internal || !has_input)) inputs.insert(name);
  }
  return inputs;
}

std::size_t GroupFacts::pop_topics() const {
  return std::ranges::count_if(topics, [](const auto& entry) { return entry.second.pop; });
}

}  // namespace gantry::init
