#include "exporter/list/cluster_list.h"

#include <algorithm>

#include "net/clock.h"
#include "rocketmq/system_groups.h"

namespace gantry::exporter {
namespace {

Config single_run_config(Config config) {
  config.single_run_time = ClusterLister::kSingleRunTime;
  config.stale_after = 4 * ClusterLister::kSingleRunTime;  // A cycle waits for a slow broker for half of this.
  config.client_details = false;
  return config;
}

bool is_broker_read(const BrokerFacts& broker) { return !broker.failed; }

std::set<std::string> broker_failures(const ClusterFacts& facts) {
  std::set<std::string> reasons;
  for (const BrokerFacts& broker : facts.brokers) {
    if (broker.failed) reasons.insert(fmt::format("{} was not read: {}", broker.name, broker.failed->message));
  }
  return reasons;
}

std::set<std::string> why_groups_may_be_missing(const Readings& readings) {
  const ClusterFacts& facts = readings.facts();
  std::set<std::string> reasons = broker_failures(facts);
  for (const BrokerFacts& broker : facts.brokers) {
    if (!broker.failed && !broker.lists_all_groups) reasons.insert(broker.name + " did not list all its groups");
  }
  return reasons;
}

// Only a broker knows which of its topics a group consumes. The routes show where a selected topic is.
std::set<std::string> why_topics_may_be_missing(const Readings& readings, const std::string& group,
                                                bool has_selection) {
  const ClusterFacts& facts = readings.facts();
  std::set<std::string> reasons;
  if (!has_selection) reasons = broker_failures(facts);
  for (const BrokerFacts& broker : facts.brokers) {
    const auto known = broker.groups.find(group);
    if (!broker.failed && !broker.committed && known != broker.groups.end() && !known->second.stats_read)
      reasons.insert(broker.name + " did not give the group's offsets");
  }
  const auto is_positive = [](const auto& entry) { return entry.second > 0; };
  if (readings.dropped_pairs() > 0 || std::ranges::any_of(facts.dropped, is_positive))
    reasons.insert("the cluster has more topics or groups than one list can hold; name a group with --group");
  return reasons;
}

std::optional<std::int64_t> end_offset_of(const ClusterFacts& facts, const PairReading& pair) {
  if (!pair.offsets_known) return std::nullopt;
  const std::string topic(pair.topic), group(pair.group);
  std::int64_t sum = 0;
  for (const BrokerFacts& broker : facts.brokers) {
    const auto stored = broker.topics.find(topic);
    if (stored == broker.topics.end() || !stored->second.queues) continue;
    for (const auto& [id, queue] : queue_facts(broker, topic, group)) {
      if (!queue.broker_offset || __builtin_add_overflow(sum, *queue.broker_offset, &sum)) return std::nullopt;
    }
  }
  return sum;
}

// Each group's rows. A group without a topic has none.
std::map<std::string, std::vector<LagRow>> topic_rows(const Readings& readings, const std::set<std::string>& selected) {
  std::map<std::string, std::vector<LagRow>> rows;
  for (const BrokerFacts& broker : readings.facts().brokers) {
    for (const auto& [name, group] : broker.groups) {
      if (group.is_listed && !rocketmq::is_system_group(name)) rows.try_emplace(name);
    }
  }
  for (const PairReading& pair : readings.pairs()) {
    const std::string topic(pair.topic);
    if (!selected.empty() && !selected.contains(topic)) continue;
    LagRow& row = rows[std::string(pair.group)].emplace_back(to_row(topic, pair.lag));
    if (!is_scan_unfinished(pair.lag)) row.end_offset = end_offset_of(readings.facts(), pair);
  }
  return rows;
}

GroupList to_group_list(const Readings& readings, const std::set<std::string>& selected) {
  std::map<std::string_view, const GroupReading*> by_name;
  for (const GroupReading& group : readings.groups()) by_name[group.group] = &group;
  GroupList list;
  list.unknown = why_groups_may_be_missing(readings);
  for (auto& [name, topics] : topic_rows(readings, selected)) {
    GroupRow row = to_group_row(name, std::move(topics), why_topics_may_be_missing(readings, name, !selected.empty()));
    if (const auto known = by_name.find(name); known != by_name.end()) {
      row.consumers = known->second->consumers;
      row.retry = known->second->retry;
    }
    if (selected.empty() || !row.is_unused()) list.groups.push_back(std::move(row));
  }
  sort_by_wait(list);
  return list;
}

Result<void> check_cluster(const ClusterFacts& facts, const std::set<std::string>& topics) {
  if (facts.failed) return std::unexpected(*facts.failed);
  if (facts.brokers.empty()) return fail(Errc::unavailable, "the name servers know no broker");
  if (std::ranges::none_of(facts.brokers, is_broker_read))
    return std::unexpected(in_context(facts.brokers.front().name, *facts.brokers.front().failed));
  if (!std::ranges::all_of(facts.brokers, is_broker_read)) return {};
  for (const std::string& topic : topics) {
    const auto holds_topic = [&](const BrokerFacts& broker) { return broker.topics.contains(topic); };
    if (std::ranges::none_of(facts.brokers, holds_topic))
      return fail(Errc::not_found, "topic {} does not exist; see the topics with: gantry topic list", topic);
    if (is_own_topic(topic))
      return fail(Errc::invalid_argument, "{} is a retry, dead-letter or system topic, so it needs --group", topic);
  }
  return {};
}

}  // namespace

ClusterLister::ClusterLister(const std::shared_ptr<rocketmq::Cluster>& cluster, Config config,
                             std::set<std::string> topics)
    : config_(single_run_config(std::move(config))),
      topics_(std::move(topics)),
      reader_(
          cluster, config_,
          [this](net::Scope::MakeCoroutine task) { scope_.spawn("a broker's reading", std::move(task)); }, topics_),
      scope_(cluster->io()) {}

boost::asio::awaitable<Result<GroupList>> ClusterLister::read() {
  const auto began = std::chrono::steady_clock::now();
  ClusterFacts facts;
  co_await reader_.read(facts);
  if (const auto usable = check_cluster(facts, topics_); !usable) co_return std::unexpected(usable.error());
  memory_.learn(facts, net::to_ms(began), config_);
  Readings readings(facts, memory_, config_);
  while (readings.pairs_left() > 0) readings.read_next_pair();
  readings.finish();
  GroupList list = to_group_list(readings, topics_);
  list.read_at = began;
  co_return list;
}

boost::asio::awaitable<void> ClusterLister::stop() {
  scope_.cancel();
  co_await scope_.join();
}

}  // namespace gantry::exporter
