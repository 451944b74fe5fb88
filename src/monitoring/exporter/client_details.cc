#include "exporter/client_details.h"

#include <algorithm>

#include "exporter/readings.h"
#include "lag/topic_brokers.h"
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
        return shows_pop(broker, topic, group) ? std::nullopt : std::optional(false);
      }
    }
    if (!exists) return std::nullopt;
  }
  return true;
}

// One query for each few members of a group.
std::vector<rocketmq::ReportQuery> detail_queries(const Config& config, ClusterFacts& facts) {
  constexpr std::size_t kMembersInAQueryMax = 8;
  std::map<std::string, std::vector<rocketmq::MemberList>> groups;
  for (const BrokerFacts& broker : facts.brokers) {
    for (const auto& [name, group] : broker.groups) {
      if (!broker.failed && group.listed) groups[name].push_back({broker.name, broker.address, group.listed});
    }
  }
  const rocketmq::Deadline deadline = std::chrono::steady_clock::now() + config.request_timeout;
  std::vector<rocketmq::ReportQuery> queries;
  std::size_t clients = 0;
  for (auto& [name, lists] : groups) {
    for (std::string& member : rocketmq::member_ids(lists)) {
      if (++clients > config.clients_max) {
        ++facts.dropped["clients"];
        continue;
      }
      if (queries.empty() || queries.back().group != name || queries.back().members.size() == kMembersInAQueryMax) {
        std::swap(lists.front(), lists[queries.size() % lists.size()]);  // The brokers take turns.
        queries.push_back({.group = name,
                           .lists = lists,
                           .wait = config.client_timeout,
                           .deadline = deadline,
                           .has_all_offsets = has_all_offsets(facts, name, *lists.front().consumers)});
      }
      queries.back().members.push_back(std::move(member));
    }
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

boost::asio::awaitable<bool> run_detail_queries(rocketmq::Cluster& cluster, std::vector<rocketmq::ReportQuery>& queries,
                                                ClusterFacts& facts) {
  while (!queries.empty()) {
    const rocketmq::ReportQuery query = std::move(queries.back());
    queries.pop_back();
    const auto reports = co_await cluster.reports().request(query);
    for (std::size_t i = 0; i < reports.size(); ++i) {
      if (!reports[i] && reports[i].error().is_withheld()) continue;
      ++facts.requests;
      if (!reports[i]) {
        ++facts.errors["client_details"];
        continue;
      }
      add_client_status(*reports[i]->info, query.group, query.members[i], facts);
      for (const auto& queue : lag::queues_in_cluster(*reports[i]->info, cluster.name_servers())) {
        if (std::ranges::count(facts.brokers, queue.broker_name, &BrokerFacts::name) == 0)
          facts.unread_topics[queue.broker_name].insert(queue.topic);
      }
    }
  }
  co_return true;
}

}  // namespace

boost::asio::awaitable<void> read_client_details(rocketmq::Cluster& cluster, const Config& config,
                                                 ClusterFacts& facts) {
  constexpr std::size_t kQueriesAtOnce = 16;
  if (!config.client_details || rocketmq::are_reports_off()) co_return;
  std::vector<rocketmq::ReportQuery> queries = detail_queries(config, facts);
  std::vector<boost::asio::awaitable<bool>> workers;
  while (workers.size() < std::min(kQueriesAtOnce, queries.size()))
    workers.push_back(run_detail_queries(cluster, queries, facts));
  co_await rocketmq::gather(cluster.io(), std::move(workers));
}

}  // namespace gantry::exporter
