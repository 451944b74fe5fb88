#include <algorithm>
#include <ranges>

#include "base/list_text.h"
#include "base/parse_number.h"
#include "init/live_cluster.h"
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

kafka::LagQuery lag_query(const std::string& group, Topics topics) {
  return {.group = group,
          .topics = std::move(topics),
          .with_age = false,
          .repeated = true,
          .with_tasks = true,
          .with_compaction = true};
}

Result<void> add_kafka_topics(const kafka::GroupLag& group, GroupFacts& facts) {
  const Topics names = group.topics();
  for (const lag::LagReading& reading : kafka::to_topic_readings(group, 0, kafka::find_background_topics(group))) {
    if (!reading.lag) return fail(Errc::unavailable, "{}", reading.unknown.front());
    facts.topics[reading.topic] = {.queues = static_cast<std::int32_t>(reading.queues.size()),
                                   .internal = reading.internal,
                                   .task_group = reading.task_group,
                                   .background = reading.background,
                                   .is_generated = reading.internal || kafka::is_retry_topic(reading.topic, names),
                                   .compacted = reading.compacted};
    if (!reading.internal && !group.is_compacted.contains(reading.topic)) facts.topics[reading.topic].compacted.reset();
    facts.consumers = reading.consumers;
  }
  facts.has_commits = group.has_commits();
  for (const kafka::TopicPartition& partition : kafka::passed_over_partitions(group))
    facts.passed_over.emplace(partition.topic, partition.id);
  if (std::string awaited = kafka::what_group_awaits(group); !awaited.empty())
    facts.warnings.push_back(std::move(awaited));
  facts.knows_tasks = !group.streams.subtopology_of.empty() || !group.assigned_together.empty();
  if (group.description) facts.assignor = group.description->assignor;
  return {};
}

Readings readings_of(const Result<kafka::GroupLag>& group, const GroupFacts& facts) {
  if (!group) return {std::unexpected(group.error())};
  Topics background;
  for (const auto& [name, topic] : facts.topics) {
    if (topic.background) background.insert(name);
  }
  const std::vector<lag::LagReading> topics = kafka::to_topic_readings(*group, 0, background);
  return {topics.begin(), topics.end()};
}

class KafkaGroups : public LiveCluster {
 public:
  explicit KafkaGroups(kafka::ConnectionSettings settings) : reader_(std::move(settings), {}) {}

  std::vector<Result<GroupFacts>> inspect(const std::vector<GroupQuery>& queries) override {
    const auto metadata = read_metadata();
    if (!metadata) return std::vector<Result<GroupFacts>>(queries.size(), std::unexpected(metadata.error()));
    std::vector<Result<GroupFacts>> all = inspect_members(queries);
    std::vector<kafka::LagQuery> counted;
    for (std::size_t i = 0; i < queries.size(); ++i) {
      if (all[i])
        counted.push_back(
            lag_query(queries[i].group, queries[i].topics.empty() ? all[i]->consumed : queries[i].topics));
    }
    if (counted.empty()) return all;
    const std::vector<Result<kafka::GroupLag>> groups = reader_.read(counted);
    auto next = groups.begin();
    for (Result<GroupFacts>& facts : all) {
      if (!facts) continue;
      const Result<kafka::GroupLag>& group = *next++;
      const auto added = group ? add_kafka_topics(*group, *facts) : std::unexpected(group.error());
      if (added) {
        add_streams(*group, **metadata, *facts);
      } else {
        facts = std::unexpected(added.error());
      }
    }
    return all;
  }

  std::vector<TimedReadings> read(const std::vector<const GroupFacts*>& groups) override {
    std::vector<kafka::LagQuery> queries;
    queries.reserve(groups.size());
    for (const GroupFacts* facts : groups) queries.push_back(lag_query(facts->group, facts->topic_names()));
    const auto started_at = std::chrono::steady_clock::now();
    const std::vector<Result<kafka::GroupLag>> lags = reader_.read(queries);
    std::vector<TimedReadings> all;
    all.reserve(groups.size());
    for (std::size_t i = 0; i < groups.size(); ++i) all.push_back({readings_of(lags[i], *groups[i]), started_at});
    return all;
  }

  // A coordinator knows a member's address, but not its process.
  Result<ListedGroups> read_members() override {
    if (const auto metadata = read_metadata(); !metadata) return std::unexpected(metadata.error());
    const auto listed = reader_.admin().list_consumer_groups();
    if (!listed) return std::unexpected(listed.error());
    const std::vector<std::string> groups(listed->begin(), listed->end());
    const auto descriptions = reader_.admin().describe_groups(groups);
    ListedGroups all;
    for (const auto& [group, description] : std::views::zip(groups, descriptions)) {
      if (description) {
        for (const kafka::GroupMember& member : description->members)
          all.members[group].push_back({{member.host, ""}, member.client_id});
      } else if (description.error().code == Errc::permission_denied) {
        all.denied.emplace(group, description.error());
      } else if (description.error().code != Errc::not_found) {
        return std::unexpected(in_context("group " + group, description.error()));
      }
    }
    // The members of other protocols, such as KIP-1071, cannot be listed.
    std::set<std::string> names = reader_.admin().list_groups().value_or(kafka::GroupNames()).names;
    names.insert(groups.begin(), groups.end());
    for (const std::string& group : names) {
      if (!all.denied.contains(group)) all.members.try_emplace(group);
    }
    return all;
  }

  std::vector<Result<bool>> have_offsets(const std::vector<std::string>& groups) override {
    std::vector<kafka::LagQuery> queries;
    queries.reserve(groups.size());
    for (const std::string& group : groups)
      queries.push_back({.group = group, .with_age = false, .offsets_only = true});
    std::vector<Result<bool>> all;
    for (const Result<kafka::GroupLag>& lag : reader_.read(queries)) {
      if (lag || lag.error().code == Errc::not_found) {
        all.emplace_back(lag.has_value());
      } else {
        all.emplace_back(std::unexpected(lag.error()));
      }
    }
    return all;
  }

  std::set<std::string> broker_addresses() override { return broker_addresses_; }

 private:
  Result<std::shared_ptr<const kafka::ClusterMetadata>> read_metadata() {
    auto metadata = reader_.admin().metadata();
    if (!metadata) return metadata;
    for (const auto& [id, address] : (*metadata)->brokers) broker_addresses_.insert(address);
    return metadata;
  }

  // Reads all that each group consumes. A new group can be inspected only if its topics are named.
  std::vector<Result<GroupFacts>> inspect_members(const std::vector<GroupQuery>& queries) {
    std::vector<kafka::LagQuery> whole;
    whole.reserve(queries.size());
    for (const GroupQuery& query : queries) whole.push_back(lag_query(query.group, {}));
    const std::vector<Result<kafka::GroupLag>> groups = reader_.read(whole);
    std::vector<Result<GroupFacts>> all(queries.size());
    for (std::size_t i = 0; i < queries.size(); ++i) {
      all[i]->is_kafka = true;
      all[i]->group = queries[i].group;
      all[i]->broker_addresses = broker_addresses_;
      if (groups[i]) {
        add_kafka_members(*groups[i], *all[i]);
      } else if (queries[i].topics.empty() || groups[i].error().code != Errc::not_found) {
        all[i] = std::unexpected(groups[i].error());
      }
    }
    return all;
  }

  void add_streams(const kafka::GroupLag& group, const kafka::ClusterMetadata& metadata, GroupFacts& facts) {
    facts.uses_streams_protocol = uses_streams_protocol(group);
    facts.is_streams = facts.stream_threads || facts.uses_streams_protocol ||
                       std::ranges::any_of(facts.consumed, [&](const std::string& topic) {
                         return kafka::is_repartition_topic(topic, facts.group);
                       });
    if (!facts.is_streams) return;
    const auto largest = kafka::largest_changelog(reader_.admin(), facts.group, metadata);
    if (!largest) facts.warnings.push_back("the size of the state is unknown: " + largest.error().message);
    facts.changelog_records = largest.value_or(std::nullopt).value_or(0);
  }

  // librdkafka neither describes a KIP-1071 group nor lists it among the consumer groups.
  bool uses_streams_protocol(const kafka::GroupLag& group) {
    if (group.description || group.description.error().code != Errc::not_found || !group.has_commits()) return false;
    const auto consumer_groups = reader_.admin().list_consumer_groups();
    return consumer_groups && !consumer_groups->contains(group.group);
  }

  kafka::LagReader reader_;
  std::set<std::string> broker_addresses_;
};

}  // namespace

std::unique_ptr<LiveCluster> kafka_cluster(kafka::ConnectionSettings settings) {
  return std::make_unique<KafkaGroups>(std::move(settings));
}

}  // namespace gantry::init
