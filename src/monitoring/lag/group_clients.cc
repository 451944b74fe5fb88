#include "lag/group_clients.h"

#include <algorithm>
#include <set>

#include "net/client_address.h"
#include "queueing/allocation.h"
#include "queueing/client_id.h"
#include "rocketmq/admin.h"
#include "rocketmq/gather.h"
#include "rocketmq/member_reports.h"
#include "wire/bodies/heartbeat.h"

namespace gantry::lag {

namespace asio = boost::asio;

namespace {

std::set<std::string> masters_of(const std::vector<rocketmq::Route>& routes) {
  std::set<std::string> addresses;
  for (const rocketmq::Route& route : routes) {
    for (const wire::QueueData& queues : route.queues) {
      if (const std::string* master = route.master(queues.broker_name)) addresses.insert(*master);
    }
  }
  return addresses;
}

// What the clients' default strategy gives to `member`. The queues have no time of a pull, so a report that has one
// takes precedence.
std::map<QueueName, std::int64_t> default_queues(const std::string& member, const std::vector<std::string>& members,
                                                 const std::vector<std::vector<wire::MessageQueue>>& topic_queues) {
  std::map<QueueName, std::int64_t> assigned;
  for (const auto& queues : topic_queues) {
    for (const wire::MessageQueue& queue : queueing::allocate_averagely(member, queues, members))
      assigned.emplace(QueueName{queue.topic, queue.broker_name, queue.queue_id}, 0);
  }
  return assigned;
}

void add_queues(const GroupReports& reports, const MemberState& member, GroupClient& client) {
  if (member.failure) {
    client.why = fmt::format("consumer {} does not tell its queues: {}", client.client_id, member.failure->message);
    return;
  }
  if (!reports.has_recent_report(member, ReportTime::clock::now())) {
    client.why = fmt::format("consumer {} has not reported its queues yet", client.client_id);
    return;
  }
  client.queues.emplace();
  for (const auto& [queue, state] : member.report->info->mq_table) {
    if (state.dropped) continue;  // handed over, and not cleared away yet
    client.queues->emplace(QueueName{queue.topic, queue.broker_name, queue.queue_id}, state.last_pull_timestamp_ms);
  }
}

std::vector<std::string> addresses_of(const wire::Connection& connection) {
  std::vector<std::string> addresses;
  for (std::string address :
       {net::address_of_remote(connection.client_addr), net::address_of_client_id(connection.client_id)}) {
    if (!address.empty() && std::ranges::find(addresses, address) == addresses.end()) {
      addresses.push_back(std::move(address));
    }
  }
  return addresses;
}

}  // namespace

asio::awaitable<Result<GroupClients>> read_group_clients(std::shared_ptr<rocketmq::Cluster> cluster, std::string group,
                                                         std::vector<std::string> topics, GroupClientsConfig config) {
  const rocketmq::Deadline deadline = std::chrono::steady_clock::now() + config.timeout;
  std::vector<rocketmq::Route> routes;
  std::vector<std::vector<wire::MessageQueue>> topic_queues;
  for (const std::string& topic : topics) {
    auto route = co_await cluster->route(topic, rocketmq::Freshness::cached, deadline);
    if (!route) co_return std::unexpected(route.error());
    topic_queues.push_back(route->read_queues());
    routes.push_back(std::move(*route));
  }
  const std::set<std::string> masters = masters_of(routes);
  if (masters.empty()) co_return fail(Errc::unavailable, "no broker of the topic has a master");
  rocketmq::AdminQueries admin(cluster, deadline);
  const std::vector<std::string> brokers(masters.begin(), masters.end());
  std::vector<asio::awaitable<Result<wire::ConsumerConnection>>> questions;
  questions.reserve(brokers.size());
  for (const std::string& broker : brokers) questions.push_back(admin.consumer_connection(broker, group));
  auto answers = co_await rocketmq::gather(cluster->io(), std::move(questions));

  GroupClients result;
  rocketmq::ReportQuery query{.group = group, .wait = config.client_timeout};
  std::map<std::string, GroupClient> found;  // by client id: each is connected to every broker
  std::optional<Error> failed;
  std::size_t answered = 0;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!answers[i]) {
      if (answers[i].error().code == Errc::not_found) {  // nobody is connected there
        ++answered;
      } else {
        failed = answers[i].error();
      }
      continue;
    }
    ++answered;
    if (answers[i]->consume_type == wire::kConsumePop) result.pop = true;
    for (const wire::Connection& connection : answers[i]->connection_set) {
      GroupClient client;
      client.client_id = queueing::shown_client_id(connection.client_id);
      client.addresses = addresses_of(connection);
      found.emplace(connection.client_id, std::move(client));
    }
    query.lists.push_back({"", brokers[i], std::make_shared<wire::ConsumerConnection>(std::move(*answers[i]))});
  }
  if (answered == 0 && failed) co_return std::unexpected(*failed);
  if (result.pop) co_return result;
  if (found.size() > config.clients_max) {
    co_return fail(Errc::resource_exhausted, "group {} has {} consumers, more than the {} that are asked", group,
                   found.size(), config.clients_max);
  }
  const std::vector<std::string> members = rocketmq::member_ids(query.lists);
  if (config.asks_consumers) query.members = members;
  ReportWait wait{!config.history, deadline};
  if (config.history) wait.until = ReportTime::clock::now() + ReportWait::kFirstReading;
  if (!config.history || !config.asks_consumers) config.history = std::make_shared<LatestReports>(cluster);
  const auto reports = co_await config.history->read(topics.front(), std::move(query), wait);
  for (auto& [id, client] : found) {
    const auto member = reports->members.find(id);
    if (member == reports->members.end() || (member->second.failure && member->second.failure->is_withheld())) {
      client.queues = default_queues(id, members, topic_queues);
    } else {
      add_queues(*reports, member->second, client);
    }
    result.clients.push_back(std::move(client));
  }
  co_return result;
}

}  // namespace gantry::lag
