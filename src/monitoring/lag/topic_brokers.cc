#include "lag/topic_brokers.h"

#include <algorithm>

#include "backlog/retired.h"
#include "base/sweep.h"
#include "queueing/member_id.h"
#include "rocketmq/gather.h"
#include "rocketmq/member_reports.h"

namespace gantry::lag {

namespace asio = boost::asio;

namespace {

constexpr std::size_t kTopicsTrackedMax = 50'000;  // Then all are forgotten.
constexpr std::size_t kAssignmentsReadMax = 16;    // Consumers of one group.
constexpr std::chrono::milliseconds kAssignmentTimeout{1'000};
constexpr std::string_view kStaticTopicBroker = "__syslo__";  // Prefix of the logical broker of static topics.

TopicBroker topic_broker(const std::string& name, const wire::BrokerData* replicas, std::int32_t read_queues) {
  TopicBroker broker;
  broker.name = name;
  broker.read_queues = read_queues;
  if (replicas == nullptr || replicas->broker_addrs.empty()) {
    broker.why_missing = "it has no master now";
  } else {
    const std::string* master = rocketmq::master_of(*replicas);
    broker.is_slave = master == nullptr;
    broker.address = broker.is_slave ? replicas->broker_addrs.begin()->second : *master;
  }
  return broker;
}

// Only the broker's own response proves that it does not have the topic.
asio::awaitable<bool> lacks_topic(rocketmq::AdminQueries admin, std::string address, std::string topic) {
  if (address.empty()) co_return false;
  const auto stats = co_await admin.topic_stats(address, topic);
  co_return !stats && stats.error().code == Errc::not_found;
}

asio::awaitable<std::vector<TopicBroker>> possible_holders(asio::io_context& io, rocketmq::AdminQueries admin,
                                                           std::vector<TopicBroker> brokers, std::string topic) {
  std::vector<asio::awaitable<bool>> checks;
  checks.reserve(brokers.size());
  for (const TopicBroker& broker : brokers) checks.push_back(lacks_topic(admin, broker.address, topic));
  const auto lacking = co_await rocketmq::gather(io, std::move(checks));
  std::vector<TopicBroker> holders;
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    if (!lacking[i]) holders.push_back(std::move(brokers[i]));
  }
  co_return holders;
}

// With enableSlaveActingMaster, a route lists the slave of a dead master as a read-only master. Only the list of all
// brokers has their real IDs.
asio::awaitable<void> check_master(rocketmq::AdminQueries admin, TopicBroker& broker) {
  const auto info = co_await admin.cluster_info();
  if (!info || !info->broker_addr_table.contains(broker.name)) {
    broker.is_writable.reset();
    co_return;
  }
  const std::string* master = rocketmq::master_of(info->broker_addr_table.at(broker.name));
  broker.is_slave = master == nullptr;
  if (master != nullptr && *master != broker.address) broker.is_writable.reset();
}

asio::awaitable<std::vector<TopicBroker>> brokers_in(rocketmq::AdminQueries admin, rocketmq::Route route) {
  std::vector<TopicBroker> brokers;
  for (const wire::QueueData& data : route.queues) {
    const wire::BrokerData* replicas = route.find_broker(data.broker_name);
    TopicBroker broker = topic_broker(data.broker_name, replicas, data.read_queue_nums);
    broker.is_readable = (data.perm & wire::perm::kRead) != 0;
    broker.is_disputed = route.disputed_masters.contains(data.broker_name);
    const bool is_writable = (data.perm & wire::perm::kWrite) != 0 && data.write_queue_nums > 0;
    if (is_writable || route.disagreement.empty()) broker.is_writable = is_writable;
    if (!is_writable && !broker.is_slave && replicas != nullptr && replicas->enable_acting_master)
      co_await check_master(admin, broker);
    brokers.push_back(std::move(broker));
  }
  co_return brokers;
}

}  // namespace

asio::awaitable<Result<std::vector<TopicBroker>>> TopicBrokers::find(LagQuery query, rocketmq::Deadline deadline,
                                                                     RouteNotes& notes) {
  const rocketmq::AdminQueries admin(cluster_, deadline);
  Result<std::vector<TopicBroker>> routed;
  if (is_light_queue(query.topic)) {
    routed = co_await find_light_queue(admin, query.topic);
  } else {
    const auto route = co_await cluster_->route(query.topic, rocketmq::Freshness::cached, deadline);
    if (route) {
      routed = co_await brokers_in(admin, *route);
      notes.disagreement = route->disagreement;
    } else {
      routed = std::unexpected(route.error());
    }
  }
  if (!routed && routed.error().code != Errc::not_found) co_return routed;
  std::vector<TopicBroker> brokers = routed.value_or(std::vector<TopicBroker>{});

  std::set<std::string> known;
  if (!seen_.contains(query.topic) && !brokers.empty()) {
    known = co_await unrouted_slaves(admin);
    co_await find_assigned(admin, brokers.front().address, query);
  }
  for (const TopicBroker& broker : brokers) known.insert(broker.name);

  const auto now = std::chrono::steady_clock::now();
  sweep_before_insert(seen_, query.topic, [&](const LastSeen& old) {
    return std::ranges::all_of(old, [&](const auto& entry) { return now - entry.second > remember_for_; });
  });
  if (seen_.size() >= kTopicsTrackedMax) seen_.clear();
  LastSeen& seen = seen_[query.topic];
  for (const std::string& name : known) seen[name] = now;
  std::erase_if(seen, [&](const auto& entry) { return now - entry.second > remember_for_; });

  std::set<std::string> absent = query.expected_brokers;
  for (const auto& [name, at] : seen) absent.insert(name);
  for (const TopicBroker& broker : brokers) absent.erase(broker.name);
  for (const std::string& name : retired_) absent.erase(name);
  notes.without_topic.clear();
  if (!absent.empty()) {
    auto missing = co_await confirm_missing(admin, query, std::move(absent), notes);
    std::ranges::move(missing, std::back_inserter(brokers));
  }
  if (brokers.empty()) co_return routed;
  co_return brokers;
}

asio::awaitable<Result<std::vector<TopicBroker>>> TopicBrokers::find_light_queue(rocketmq::AdminQueries admin,
                                                                                 std::string topic) {
  const auto info = co_await admin.cluster_info();
  if (!info) co_return std::unexpected(info.error());
  std::vector<TopicBroker> all;
  all.reserve(info->broker_addr_table.size());
  for (const auto& [name, replicas] : info->broker_addr_table) all.push_back(topic_broker(name, &replicas, 1));
  auto holders = co_await possible_holders(cluster_->io(), admin, std::move(all), topic);
  if (holders.empty()) {
    co_return fail(Errc::not_found, "no broker serves the light queue {}: are enableLmq and enableMultiDispatch set?",
                   topic);
  }
  co_return holders;
}

// Slaves register no topics, so a name server that started after their master died has them in no route.
asio::awaitable<std::set<std::string>> TopicBrokers::unrouted_slaves(rocketmq::AdminQueries admin) {
  std::set<std::string> names;
  const auto info = co_await admin.cluster_info();
  if (!info) co_return names;
  for (const auto& [name, replicas] : info->broker_addr_table) {
    if (rocketmq::master_of(replicas) == nullptr) names.insert(name);
  }
  co_return names;
}

// Consumers keep a dead broker's queues until their next route update and rebalance.
asio::awaitable<void> TopicBrokers::find_assigned(rocketmq::AdminQueries admin, std::string address, LagQuery query) {
  if (address.empty() || !query.asks_consumers) co_return;
  const auto consumers = co_await admin.consumer_connection(address, query.group);
  if (!consumers || consumers->connection_set.empty()) co_return;
  rocketmq::ReportQuery request{.group = query.group, .wait = kAssignmentTimeout};
  request.lists.push_back({"", address, std::make_shared<wire::ConsumerConnection>(*consumers)});
  request.members = rocketmq::member_ids(request.lists);
  std::erase_if(request.members, queueing::is_proxy_member);  // They name no name servers.
  request.members.resize(std::min(request.members.size(), kAssignmentsReadMax));
  if (request.members.empty()) co_return;
  const auto done = std::make_shared<rocketmq::Wakeup>(cluster_->io());
  // A report that comes too late for this reading counts in the next.
  auto on_report = [seen = shared_seen_, topic = query.topic, name_servers = cluster_->name_servers(), done,
                    left = request.members.size()](const std::string&, const rocketmq::MemberReport& report) mutable {
    if (--left == 0) done->notify();
    if (!report) return;
    for (const rocketmq::MessageQueue& queue : queues_in_cluster(*report->info, name_servers)) {
      if (queue.topic == topic) (*seen)[topic][queue.broker_name] = report->requested_at;
    }
  };
  cluster_->reports().want(std::move(request), std::move(on_report));
  const auto left =
      std::chrono::floor<std::chrono::milliseconds>(query.reports_until - std::chrono::steady_clock::now());
  co_await done->wait(std::min(left, 2 * kAssignmentTimeout));
}

asio::awaitable<std::vector<TopicBroker>> TopicBrokers::confirm_missing(rocketmq::AdminQueries admin, LagQuery query,
                                                                        std::set<std::string> names,
                                                                        RouteNotes& notes) {
  const auto info = co_await admin.cluster_info();
  std::vector<TopicBroker> absent;
  for (const std::string& name : names) {
    const bool registered = info && info->broker_addr_table.contains(name);
    absent.push_back(topic_broker(name, registered ? &info->broker_addr_table.at(name) : nullptr, 0));
  }
  auto missing = co_await possible_holders(cluster_->io(), admin, absent, query.topic);
  for (TopicBroker& broker : missing) {
    if (!broker.address.empty()) {
      broker.why_missing = "it is registered, but missing from the topic's route";
    } else if (!query.expected_brokers.contains(broker.name)) {
      broker.why_missing = "it held the topic and is gone from the name servers";
    } else {
      broker.why_missing = "it is expected, but not registered with the name servers";
    }
    broker.why_missing += fmt::format("; {}", kRetireBrokerAdvice);
    broker.address.clear();
    names.erase(broker.name);
  }
  for (const std::string& name : names) seen_[query.topic].erase(name);
  for (const TopicBroker& broker : absent) {
    if (names.contains(broker.name) && !broker.is_slave && query.expected_brokers.contains(broker.name))
      notes.without_topic.push_back(broker.name);
  }
  co_return missing;
}

std::vector<rocketmq::MessageQueue> queues_in_cluster(const wire::ConsumerRunningInfo& consumer,
                                                      const std::vector<std::string>& name_servers) {
  const auto used = consumer.properties.find("PROP_NAMESERVER_ADDR");
  if (used == consumer.properties.end()) return {};
  const std::string list = ";" + used->second + ";";
  const auto is_used = [&](const std::string& address) { return list.contains(";" + address + ";"); };
  if (std::ranges::none_of(name_servers, is_used)) return {};
  std::vector<rocketmq::MessageQueue> queues;
  queues.reserve(consumer.mq_table.size() + consumer.mq_pop_table.size());
  for (const auto& [queue, state] : consumer.mq_table) queues.push_back(queue);
  for (const auto& [queue, state] : consumer.mq_pop_table) queues.push_back(queue);
  std::erase_if(queues, [](const auto& queue) { return queue.broker_name.starts_with(kStaticTopicBroker); });
  return queues;
}

}  // namespace gantry::lag
