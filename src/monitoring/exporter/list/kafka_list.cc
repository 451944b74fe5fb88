#include "exporter/list/kafka_list.h"

#include <algorithm>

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

// The groups that have neither a commit nor an assignment in `topics`. Kafka has no request for the groups of a topic,
// so each group is asked. One that cannot be read may be related.
std::set<std::string> unrelated_groups(kafka::AdminClient& admin, const std::vector<kafka::LagQuery>& queries,
                                       const std::set<std::string>& topics, const std::set<std::string>& empty_groups) {
  const auto is_selected = [&](const kafka::TopicPartition& partition) { return topics.contains(partition.topic); };
  std::vector<kafka::CommitsRequest> requests;
  requests.reserve(queries.size());
  for (const kafka::LagQuery& query : queries) requests.push_back({query.group, {}});
  const auto commits = admin.committed_offsets(requests);
  std::set<std::string> unrelated;
  std::vector<std::string> may_be_assigned;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    if (!commits[i] || std::ranges::any_of(*commits[i], is_selected, &kafka::Offsets::value_type::first)) continue;
    if (empty_groups.contains(queries[i].group)) {
      unrelated.insert(queries[i].group);
    } else {
      may_be_assigned.push_back(queries[i].group);
    }
  }
  const auto is_assigned = [&](const kafka::GroupMember& one) {
    return std::ranges::any_of(one.assignment, is_selected);
  };
  const auto described = admin.describe_groups(may_be_assigned);
  for (std::size_t i = 0; i < described.size(); ++i) {
    if (described[i] && std::ranges::none_of(described[i]->members, is_assigned)) unrelated.insert(may_be_assigned[i]);
  }
  return unrelated;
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
  if (!selected->empty()) {
    const auto unrelated = unrelated_groups(reader.admin(), queries, *selected, listed->empty);
    std::erase_if(queries, [&](const kafka::LagQuery& query) { return unrelated.contains(query.group); });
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
