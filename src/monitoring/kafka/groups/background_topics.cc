#include "kafka/groups/background_topics.h"

#include <re2/re2.h>

#include <algorithm>

namespace gantry::kafka {

bool is_retry_topic(std::string_view topic, const std::set<std::string>& topics) {
  // Spring numbers the topics that repeat a delay, as in orders-retry-300000-1.
  static const RE2 pattern(
      R"((?i)(.+?)[-._](?:retry(?:[-._]?\d+[a-z]{0,2}(?:[-._]\d+)?)?|dlt|dlq|dead[-._]?letters?))");
  std::string main_topic;
  return RE2::FullMatch(std::string(topic), pattern, &main_topic) && topics.contains(main_topic);
}

std::set<std::string> find_background_topics(const GroupLag& group) {
  const std::set<std::string> topics = group.topics();
  std::set<std::string> background;
  for (const std::string& topic : topics) {
    if (is_retry_topic(topic, topics)) background.insert(topic);
  }
  if (!group.is_streams) return background;

  const TaskGroups task_groups = task_groups_of(group);
  std::set<std::int32_t> with_stream;
  bool has_input_stream = false;
  for (const std::string& topic : topics) {
    const auto compacted = group.is_compacted.find(topic);
    const bool is_input_stream =
        compacted != group.is_compacted.end() && !compacted->second && !background.contains(topic);
    has_input_stream |= is_input_stream;
    if (is_input_stream || is_repartition_topic(topic, group.group)) with_stream.insert(task_groups.at(topic));
  }
  for (const auto& [topic, is_compacted] : group.is_compacted) {
    const bool is_joined = group.streams.subtopology_of.empty() || with_stream.contains(task_groups.at(topic));
    if (is_compacted && has_input_stream && is_joined) background.insert(topic);
  }
  return background;
}

std::set<std::string> background_topics_of(const GroupLag& group, const std::optional<std::set<std::string>>& named) {
  if (!named) return find_background_topics(group);
  return std::ranges::includes(*named, group.topics()) ? std::set<std::string>() : *named;
}

std::optional<MemberCount> count_main_members(const GroupLag& group, const std::set<std::string>& background) {
  if (!group.description) return std::nullopt;
  const std::vector<GroupMember>& members = group.description->members;
  const bool may_have_listeners = !background.empty() && !group.is_streams;
  if (group.description->rebalancing)
    return may_have_listeners ? std::nullopt : std::optional(MemberCount{std::ssize(members), 0});
  const std::int64_t idle = std::ranges::count_if(members, [](const auto& one) { return one.assignment.empty(); });
  const std::int64_t listeners = std::ranges::count_if(members, [&](const GroupMember& member) {
    const auto is_background = [&](const TopicPartition& one) { return background.contains(one.topic); };
    return may_have_listeners && !member.assignment.empty() && std::ranges::all_of(member.assignment, is_background);
  });
  if (listeners == 0) return MemberCount{std::ssize(members), idle};
  // Retry topics have few partitions, so the idle members are the other pods' listeners.
  return MemberCount{std::ssize(members) - listeners - idle, 0};
}

}  // namespace gantry::kafka
