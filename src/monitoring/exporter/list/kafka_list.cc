#include "exporter/list/kafka_list.h"

#include "kafka/model/topic_pattern.h"

namespace gantry::exporter {
namespace {

// Empty: all topics.
Result<std::set<std::string>> selected_topics(const kafka::LagQuery& selection, const kafka::ClusterMetadata& cluster) {
  if (!selection.topic_pattern.empty()) return kafka::matching_topics(selection.topic_pattern, cluster);
  for (const std::string& topic : selection.topics) {
    if (!cluster.topics.contains(topic))
      return fail(Errc::not_found, "topic {} does not exist, or this user lacks Describe permission on it", topic);
  }
  return selection.topics;
}

// Empty unless a stable assignment shows them.
std::set<std::string> topics_of_members(const kafka::GroupLag& group) {
  std::set<std::string> topics;
  if (!group.description || group.description->rebalancing) return topics;
  for (const kafka::GroupMember& member : group.description->members) {
    for (const kafka::TopicPartition& partition : member.assignment) topics.insert(partition.topic);
  }
  return topics;
}

GroupRow kafka_group_row(const kafka::GroupLag& group, const std::set<std::string>& selected) {
  const std::set<std::string> assigned = topics_of_members(group);
  std::vector<LagRow> topics;
  for (const auto partitions : group.by_topic()) {
    const std::string& topic = partitions.front().partition.topic;
    if (!selected.empty() && !selected.contains(topic)) continue;
    topics.push_back(to_row(topic, kafka::to_reading(group, partitions)));
    topics.back().is_left = !assigned.empty() && !assigned.contains(topic);
  }
  GroupRow row = to_group_row(group.group, std::move(topics));
  if (group.description) {
    row.consumers = std::ssize(group.description->members);
  } else if (!row.topics.empty()) {
    row.unknown.insert("consumers: " + group.description.error().message);
  }
  return row;
}

}  // namespace

Result<GroupList> list_kafka_groups(kafka::LagReader& reader, const kafka::LagQuery& selection,
                                    const NameFilter& names) {
  const auto cluster = reader.admin().metadata();
  if (!cluster) return std::unexpected(cluster.error());
  const auto selected = selected_topics(selection, **cluster);
  if (!selected) return std::unexpected(selected.error());
  const auto listed = reader.admin().list_groups();
  if (!listed) return std::unexpected(in_context("listing groups", listed.error()));

  GroupList list;
  if (!listed->complete) list.unknown.insert("a broker did not list its groups in time");
  std::vector<kafka::LagQuery> queries;
  for (const std::string& name : listed->names) {
    if (!names.accepts(name)) continue;
    if (const auto valid = kafka::check_group_name(name)) {
      queries.push_back({name, {}, selection.policy});
    } else {
      list.groups.push_back(to_group_row(name, {}, {valid.error().message}));
    }
  }
  const auto groups = reader.read(queries);
  for (std::size_t i = 0; i < groups.size(); ++i) {
    if (groups[i]) {
      list.groups.push_back(kafka_group_row(*groups[i], *selected));
    } else if (groups[i].error().code == Errc::not_found) {  // It consumes nothing, as Kafka Connect's group does.
      list.groups.push_back(to_group_row(queries[i].group, {}));
    } else {
      list.groups.push_back(to_group_row(queries[i].group, {}, {groups[i].error().message}));
    }
  }
  if (!selected->empty()) std::erase_if(list.groups, [](const GroupRow& group) { return group.is_unused(); });
  sort_by_wait(list);
  return list;
}

}  // namespace gantry::exporter
