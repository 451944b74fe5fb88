#include <algorithm>

#include "base/list_text.h"
#include "base/parse_number.h"
#include "init/live_group.h"
#include "kafka/groups/background_topics.h"
#include "kafka/groups/group_status.h"
#include "kafka/reader/lag_reader.h"
#include "kafka/reader/streams_state.h"

namespace gantry::init {
namespace {

// Pods of one workload number their consumers alike, so a client ID that repeats at an address shows several pods behind
// it. Members with different topics belong to different listeners, which are sized by themselves.
void count_even_hosts(const std::vector<kafka::GroupMember>& members, const Topics& background, GroupFacts& facts) {
  std::map<std::string, std::set<std::string>> clients;
  std::set<std::string> main_clients;  // A member that is idle in one pod has a partition in another.
  std::set<Topics> listeners;
  bool has_retry_listeners = false;
  for (const kafka::GroupMember& member : members) {
    if (!clients[member.host].insert(member.client_id).second) return;
    Topics topics;
    for (const kafka::TopicPartition& partition : member.assignment) {
      if (!background.contains(partition.topic)) topics.insert(partition.topic);
    }
    has_retry_listeners |= topics.empty() && !member.assignment.empty();
    if (topics.empty()) continue;
    listeners.insert(std::move(topics));
    main_clients.insert(member.client_id);
  }
  const auto is_alike = [&](const auto& host) { return host.second == clients.begin()->second; };
  if (listeners.size() != 1 || !std::ranges::all_of(clients, is_alike)) return;
  const std::set<std::string>& ids = clients.begin()->second;
  facts.even_hosts = static_cast<std::int32_t>(clients.size());
  facts.members_per_host = static_cast<std::int32_t>(has_retry_listeners ? main_clients.size() : ids.size());
  const std::string prefix = fmt::format("consumer-{}-", facts.group);
  facts.has_default_client_ids = std::ranges::all_of(ids, [&](const std::string& id) {
    return id.starts_with(prefix) && parse_number<std::int32_t>(id.substr(prefix.size()));
  });
}

void add_kafka_members(const kafka::GroupLag& group, GroupFacts& facts) {
  for (const auto topic : group.by_topic()) facts.consumed.insert(topic.front().partition.topic);
  if (!group.description) return;
  const std::vector<kafka::GroupMember>& members = group.description->members;
  facts.stream_threads = kafka::stream_threads_of(members);
  facts.has_static_members = std::ranges::any_of(members, &kafka::GroupMember::is_static);
  facts.may_poll_batches = std::ranges::any_of(members, [](const auto& one) { return one.client_id != "rdkafka"; });
  facts.cooperative_poll_records = kafka::cooperative_poll_records(group);
  const auto is_task = [](const auto& one) { return one.client_id.starts_with("connector-consumer-"); };
  facts.is_connect = std::ranges::any_of(members, is_task);
  std::set<std::string> hosts;
  Topics assigned;
  for (const kafka::GroupMember& member : members) {
    hosts.insert(member.host);
    for (const kafka::TopicPartition& partition : member.assignment) assigned.insert(partition.topic);
  }
  const Topics background = kafka::find_background_topics(group);
  const auto main_members = kafka::count_main_members(group, background);
  facts.members_share_a_host = main_members && std::ssize(hosts) < main_members->all;
  facts.hosts = std::max(1, static_cast<std::int32_t>(hosts.size()));
  if (!facts.is_connect) count_even_hosts(members, background, facts);
  if (group.description->rebalancing || assigned.empty()) return;
  facts.has_subscription = true;
  Topics abandoned;
  std::ranges::set_difference(facts.consumed, assigned, std::inserter(abandoned, abandoned.end()));
  for (const std::string& topic : abandoned) facts.consumed.erase(topic);
  if (!abandoned.empty())
    facts.warnings.push_back(fmt::format("the group has offsets in {}, but no assignment", list_text(abandoned)));
}

class KafkaGroup : public LiveGroup {
 public:
  KafkaGroup(kafka::ConnectionSettings settings, std::string group)
      : reader_(std::move(settings), {}),
        query_{.group = std::move(group),
               .with_age = false,
               .repeated = true,
               .with_tasks = true,
               .with_compaction = true} {}

  Result<GroupFacts> inspect(Topics topics) override {
    GroupFacts facts;
    facts.is_kafka = true;
    facts.group = query_.group;
    const auto metadata = reader_.admin().metadata();
    if (!metadata) return std::unexpected(metadata.error());
    for (const auto& [id, address] : (*metadata)->brokers) broker_addresses_.insert(address);
    query_.topics.clear();
    auto group = std::move(reader_.read({query_}).front());
    if (!group && (topics.empty() || group.error().code != Errc::not_found)) return std::unexpected(group.error());
    if (group) add_kafka_members(*group, facts);
    query_.topics = topics.empty() ? facts.consumed : std::move(topics);
    group = std::move(reader_.read({query_}).front());
    if (!group) return std::unexpected(group.error());
    background_ = kafka::find_background_topics(*group);
    for (const lag::LagReading& reading : kafka::to_topic_readings(*group, 0, background_)) {
      if (!reading.lag) return fail(Errc::unavailable, "{}", reading.unknown.front());
      facts.topics[reading.topic] = {
          .queues = static_cast<std::int32_t>(reading.queues.size()),
          .internal = reading.internal,
          .task_group = reading.task_group,
          .background = reading.background,
          .is_generated = reading.internal || kafka::is_retry_topic(reading.topic, query_.topics),
          .compacted = reading.compacted};
      if (!reading.internal && !group->is_compacted.contains(reading.topic))
        facts.topics[reading.topic].compacted.reset();
      facts.consumers = reading.consumers;
    }
    facts.has_commits = group->has_commits();
    for (const kafka::TopicPartition& partition : kafka::passed_over_partitions(*group))
      facts.passed_over.emplace(partition.topic, partition.id);
    if (std::string awaited = kafka::what_group_awaits(*group); !awaited.empty())
      facts.warnings.push_back(std::move(awaited));
    facts.knows_tasks = !group->streams.subtopology_of.empty() || !group->assigned_together.empty();
    if (group->description) facts.assignor = group->description->assignor;
    facts.uses_streams_protocol = uses_streams_protocol(*group);
    facts.is_streams = facts.stream_threads || facts.uses_streams_protocol ||
                       std::ranges::any_of(facts.consumed, [&](const std::string& topic) {
                         return kafka::is_repartition_topic(topic, facts.group);
                       });
    if (facts.is_streams) {
      const auto largest = kafka::largest_changelog(reader_.admin(), facts.group, **metadata);
      if (!largest) facts.warnings.push_back("the size of the state is unknown: " + largest.error().message);
      facts.changelog_records = largest.value_or(std::nullopt).value_or(0);
    }
    facts.broker_addresses = broker_addresses_;
    return facts;
  }

  Readings read() override {
    const auto group = std::move(reader_.read({query_}).front());
    if (!group) return {std::unexpected(group.error())};
    const std::vector<lag::LagReading> topics = kafka::to_topic_readings(*group, 0, background_);
    return {topics.begin(), topics.end()};
  }

  // A coordinator knows a member's address, but not its process.
  Result<GroupProcesses> read_all_processes() override {
    const auto listed = reader_.admin().list_consumer_groups();
    if (!listed) return std::unexpected(listed.error());
    const std::vector<std::string> groups(listed->begin(), listed->end());
    const auto descriptions = reader_.admin().describe_groups(groups);
    GroupProcesses all;
    for (std::size_t i = 0; i < groups.size(); ++i) {
      if (!descriptions[i] && descriptions[i].error().code == Errc::not_found) continue;
      if (!descriptions[i]) return std::unexpected(in_context("group " + groups[i], descriptions[i].error()));
      for (const kafka::GroupMember& member : descriptions[i]->members) all[groups[i]].insert({member.host, ""});
    }
    return all;
  }

  std::set<std::string> broker_addresses() override { return broker_addresses_; }

 private:
  // librdkafka neither describes a KIP-1071 group nor lists it among the consumer groups.
  bool uses_streams_protocol(const kafka::GroupLag& group) {
    if (group.description || group.description.error().code != Errc::not_found || !group.has_commits()) return false;
    const auto consumer_groups = reader_.admin().list_consumer_groups();
    return consumer_groups && !consumer_groups->contains(group.group);
  }

  kafka::LagReader reader_;
  kafka::LagQuery query_;
  Topics background_;
  std::set<std::string> broker_addresses_;
};

}  // namespace

std::unique_ptr<LiveGroup> kafka_group(kafka::ConnectionSettings settings, std::string group) {
  return std::make_unique<KafkaGroup>(std::move(settings), std::move(group));
}

}  // namespace gantry::init
