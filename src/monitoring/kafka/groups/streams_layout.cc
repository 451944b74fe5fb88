#include "kafka/groups/streams_layout.h"

#include <algorithm>
#include <limits>
#include <set>

#include "kafka/model/java_fields.h"

namespace gantry::kafka {
namespace {

// Versions of Streams' AssignmentInfo.
constexpr std::uint32_t kWithSupportedVersion = 3;
constexpr std::uint32_t kWithRebalanceTime = 7;
constexpr std::uint32_t kWithTopologyNames = 10;
constexpr std::uint32_t kNewestAssignmentInfo = 11;

struct MemberTasks {
  std::map<TopicPartition, std::int32_t> subtopology_of;
  std::optional<std::int64_t> rebalance_at_ms;
};

std::set<TopicPartition> take_assigned_partitions(JavaFields& fields) {
  std::set<TopicPartition> partitions;
  for (std::uint32_t topics = fields.number(4); topics > 0 && !fields.truncated; --topics) {
    const std::string topic = fields.with_length(2);
    for (std::uint32_t count = fields.number(4); count > 0 && !fields.truncated; --count)
      partitions.insert({topic, static_cast<std::int32_t>(fields.number(4))});
  }
  return partitions;
}

// The active tasks are listed once for each assigned partition, in the order of topics and ids.
std::optional<MemberTasks> parse_member_tasks(std::string_view assignment) {
  JavaFields outer{assignment};
  outer.number(2);  // the version of the consumer protocol
  const std::set<TopicPartition> partitions = take_assigned_partitions(outer);
  JavaFields info{outer.bytes(outer.number(4))};
  const std::uint32_t version = info.number(4);
  if (version == 0 || version > kNewestAssignmentInfo) return std::nullopt;
  if (version >= kWithSupportedVersion) info.number(4);
  if (info.number(4) != partitions.size()) return std::nullopt;
  MemberTasks member;
  for (const TopicPartition& partition : partitions) {
    member.subtopology_of[partition] = static_cast<std::int32_t>(info.number(4));
    if (static_cast<std::int32_t>(info.number(4)) != partition.id) return std::nullopt;
    if (version >= kWithTopologyNames) info.bytes(std::size_t{2} * info.number(4));
  }
  if (version >= kWithRebalanceTime) {
    info.bytes(info.rest.size() - std::min(info.rest.size(), sizeof(std::int64_t)));  // it is the last field
    const std::uint64_t high = info.number(4);
    const auto at_ms = static_cast<std::int64_t>(high << 32 | info.number(4));
    // 0 asks for an immediate rebalance, which hands over tasks that were just revoked.
    if (at_ms > 0 && at_ms != std::numeric_limits<std::int64_t>::max()) member.rebalance_at_ms = at_ms;
  }
  if (info.truncated) return std::nullopt;
  return member;
}

// Whether a member has two tasks of a sub-topology more than another member has.
bool has_tasks_to_move(std::span<const MemberTasks> members) {
  std::map<std::int32_t, std::vector<std::size_t>> counts;  // by sub-topology, of the members that have any
  for (const MemberTasks& member : members) {
    std::map<std::int32_t, std::set<std::int32_t>> tasks;
    for (const auto& [partition, subtopology] : member.subtopology_of) tasks[subtopology].insert(partition.id);
    for (const auto& [subtopology, ids] : tasks) counts[subtopology].push_back(ids.size());
  }
  return std::ranges::any_of(counts, [&](const auto& entry) {
    const auto [fewest, most] = std::ranges::minmax(entry.second);
    return most >= 2 + (entry.second.size() < members.size() ? 0 : fewest);
  });
}

}  // namespace

std::optional<StreamsLayout> parse_streams_layout(std::span<const std::string> assignments) {
  StreamsLayout layout;
  std::vector<MemberTasks> members;
  for (const std::string& assignment : assignments) {
    auto member = parse_member_tasks(assignment);
    if (!member) return std::nullopt;
    for (const auto& [partition, subtopology] : member->subtopology_of)
      layout.subtopology_of[partition.topic] = subtopology;
    if (member->rebalance_at_ms) layout.probing_rebalance_at_ms = member->rebalance_at_ms;
    members.push_back(std::move(*member));
  }
  if (layout.subtopology_of.empty()) return std::nullopt;
  // Streams also probes for standby tasks, whose move adds no throughput.
  if (!has_tasks_to_move(members)) layout.probing_rebalance_at_ms.reset();
  return layout;
}

// Kafka Streams names its members INSTANCE-StreamThread-N-consumer. With a configured client.id, all instances have the
// same name, so the distinct ids are counted.
std::optional<std::int32_t> stream_threads_of(std::span<const GroupMember> members) {
  std::map<std::string, std::set<std::string>> instances;
  for (const GroupMember& member : members) {
    const std::size_t end = member.client_id.rfind("-StreamThread-");
    if (end == std::string::npos) return std::nullopt;
    instances[member.client_id.substr(0, end)].insert(member.client_id);
  }
  if (instances.empty()) return std::nullopt;
  // Too high a number would ask for too few replicas.
  const auto fewest = std::ranges::min_element(instances, {}, [](const auto& entry) { return entry.second.size(); });
  return static_cast<std::int32_t>(fewest->second.size());
}

bool is_repartition_topic(std::string_view topic, std::string_view application_id) {
  if (!topic.starts_with(application_id)) return false;
  const std::string_view rest = topic.substr(application_id.size());
  if (!rest.starts_with('-')) return false;
  return rest.ends_with("-repartition") || rest.ends_with("-subscription-registration-topic") ||
         rest.ends_with("-subscription-response-topic") ||
         (rest.starts_with("-KTABLE-FK-JOIN-SUBSCRIPTION-") && rest.ends_with("-topic"));
}

bool has_internal_topics(const std::string& application_id, const ClusterMetadata& metadata) {
  const std::string prefix = application_id + "-";
  for (auto next = metadata.topics.lower_bound(prefix);
       next != metadata.topics.end() && next->first.starts_with(prefix); ++next) {
    if (next->first.ends_with("-changelog") || is_repartition_topic(next->first, application_id)) return true;
  }
  return false;
}

std::vector<std::string> changelog_topics(const std::string& application_id, const ClusterMetadata& metadata) {
  const std::string prefix = application_id + "-";
  std::vector<std::string> topics;
  for (auto next = metadata.topics.lower_bound(prefix);
       next != metadata.topics.end() && next->first.starts_with(prefix); ++next) {
    if (next->first.ends_with("-changelog")) topics.push_back(next->first);
  }
  return topics;
}

}  // namespace gantry::kafka
