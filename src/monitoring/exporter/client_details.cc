#include "exporter/client_details.h"

#include <algorithm>

#include "exporter/readings.h"
#include "lag/topic_brokers.h"
#include "queueing/member_id.h"
#include "rocketmq/gather.h"
#include "rocketmq/member_reports.h"

namespace gantry::exporter {
namespace {

// Empty if the offset tables do not decide it, so that the brokers must be asked.
std::optional<bool> has_all_offsets(const ClusterFacts& facts, const std::string& group,
                                    const wire::ConsumerConnection& consumers) {
  for (const auto& [topic, subscription] : consumers.subscription_table) {
    bool exists = false;
    for (const BrokerFacts& broker : facts.brokers) {
      if (broker.failed || !broker.committed) return std::nullopt;
      const auto stored = broker.topics.find(topic);
      if (stored == broker.topics.end()) continue;
      exists = true;
      const auto offsets = broker.committed->find(fmt::format("{}@{}", topic, group));
      for (std::int32_t id = 0; id < stored->second.read_queues; ++id) {
        if (offsets != broker.committed->end() && offsets->second.contains(id)) continue;
        return facts_at(broker, topic, group).profile.pop ? std::nullopt : std::optional(false);
      }
    }
    if (!exists) return std::nullopt;
  }
  return true;
}

std::vector<rocketmq::ReportQuery> detail_queries(const Config& config, ClusterFacts& facts) {
  std::map<std::string, std::vector<rocketmq::MemberList>> groups;
  for (const BrokerFacts& broker : facts.brokers) {
    for (const auto& [name, group] : broker.groups) {
      if (!broker.failed && group.listed) groups[name].push_back({broker.name, broker.address, group.listed});
    }
  }
  std::vector<rocketmq::ReportQuery> queries;
  std::size_t room = config.clients_max;
  for (auto& [name, lists] : groups) {
    std::vector<std::string> members = rocketmq::member_ids(lists);
    std::erase_if(members, queueing::is_proxy_member);  // gRPC consumers have no such details.
    if (members.size() > room) facts.dropped["clients"] += members.size() - room;
    members.resize(std::min(members.size(), room));
    room -= members.size();
    if (members.empty()) continue;
    const auto is_safe = has_all_offsets(facts, name, *lists.front().consumers);
    queries.push_back({.group = name,
                       .lists = std::move(lists),
                       .members = std::move(members),
                       .wait = config.client_timeout,
                       .has_all_offsets = is_safe});
  }
  return queries;
}

void add_client_status(const wire::ConsumerRunningInfo& info, const std::string& group, const std::string& member,
                       ClusterFacts& facts) {
  for (BrokerFacts& broker : facts.brokers) {
    const auto known = broker.groups.find(group);
    if (broker.failed || known == broker.groups.end() || !known->second.clients) continue;
    const auto client = std::ranges::find(*known->second.clients, member, &ClientFacts::client_id);
    if (client == known->second.clients->end()) continue;
    for (const auto& [topic, status] : info.status_table) {
      client->status.push_back({.topic = topic,
                                .failed_messages = status.consume_failed_msgs,
                                .failed_per_second = status.consume_failed_tps,
                                .consumed_per_second = status.consume_ok_tps,
                                .consume_ms = status.consume_rt_ms,
                                .pull_ms = status.pull_rt_ms,
                                .pulled_per_second = status.pull_tps});
    }
    return;
  }
}

void add_group_details(const rocketmq::Cluster& cluster, const std::string& group, const lag::GroupReports& reports,
                       ClusterFacts& facts) {
  constexpr std::chrono::minutes kDetailsKeptFor{5};  // A thousand consumers of a distant broker take minutes.
  const auto now = lag::ReportTime::clock::now();
  for (const auto& [id, member] : reports.members) {
    if (member.failure && member.failure->is_withheld()) continue;
    if (member.tried_at >= reports.previous_read_at) ++facts.requests;
    if (member.failure) ++facts.errors["client_details"];
    if (member.failure || !member.report) continue;
    if (!reports.has_recent_report(member, now) && now - member.report->requested_at > kDetailsKeptFor) continue;
    add_client_status(*member.report->info, group, id, facts);
    for (const auto& queue : lag::queues_in_cluster(*member.report->info, cluster.name_servers())) {
      if (std::ranges::count(facts.brokers, queue.broker_name, &BrokerFacts::name) == 0)
        facts.unread_topics[queue.broker_name].insert(queue.topic);
    }
  }
}

}  // namespace

boost::asio::awaitable<void> read_client_details(rocketmq::Cluster& cluster, const Config& config,
                                                 lag::LatestReports& latest, lag::ReportWait wait,
                                                 ClusterFacts& facts) {
  if (!config.client_details || rocketmq::are_reports_off()) co_return;
  std::vector<std::string> groups;
  std::vector<boost::asio::awaitable<std::shared_ptr<const lag::GroupReports>>> reads;
  for (rocketmq::ReportQuery& query : detail_queries(config, facts)) {
    groups.push_back(query.group);
    reads.push_back(latest.read("", std::move(query), wait));
  }
  const auto reports = co_await rocketmq::gather(cluster.io(), std::move(reads));
  for (std::size_t i = 0; i < groups.size(); ++i) add_group_details(cluster, groups[i], *reports[i], facts);
}

}  // namespace gantry::exporter
