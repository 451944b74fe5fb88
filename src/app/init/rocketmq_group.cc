#include <algorithm>

#include "base/list_text.h"
#include "init/blocking.h"
#include "init/live_group.h"
#include "lag/rocketmq_lag.h"
#include "queueing/topic_names.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/gather.h"

namespace gantry::init {
namespace {

// What one broker knows of the group.
struct BrokerView {
  std::optional<wire::ConsumerConnection> consumers;  // empty: none is connected
  std::vector<std::string> committed_topics;
};

boost::asio::awaitable<Result<BrokerView>> read_broker_view(rocketmq::AdminQueries admin, std::string name,
                                                            std::string address, std::string group) {
  BrokerView view;
  auto consumers = co_await admin.consumer_connection(address, group);
  if (!consumers && consumers.error().code != Errc::not_found)
    co_return std::unexpected(in_context(name, consumers.error()));
  if (consumers && !consumers->connection_set.empty()) view.consumers = std::move(*consumers);
  if (rocketmq::split_endpoint(address)) co_return view;  // It does not list the topics in which a group has offsets.
  auto topics = co_await admin.topics_of_group(address, group);
  if (!topics) co_return std::unexpected(in_context(name, topics.error()));
  view.committed_topics = std::move(*topics);
  co_return view;
}

boost::asio::awaitable<Result<GroupProcesses>> read_processes(rocketmq::AdminQueries admin, std::string address,
                                                              std::vector<std::string> groups) {
  GroupProcesses found;
  for (const std::string& group : groups) {
    const auto consumers = co_await admin.consumer_connection(address, group);
    if (!consumers && consumers.error().code == Errc::not_found) continue;
    if (!consumers) co_return std::unexpected(in_context("group " + group, consumers.error()));
    for (const wire::Connection& connection : consumers->connection_set)
      found[group].insert(process_of_client(connection.client_id));
  }
  co_return found;
}

void merge_processes(Result<GroupProcesses>& all, Result<GroupProcesses> part) {
  if (!all) return;
  if (!part) {
    all = std::unexpected(part.error());
    return;
  }
  for (auto& [group, processes] : *part) (*all)[group].merge(processes);
}

// Brokers have no request for the members of all groups, so each group is queried.
boost::asio::awaitable<Result<GroupProcesses>> read_broker_processes(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                     std::string address) {
  constexpr std::size_t kInFlightMax = 16;
  rocketmq::AdminQueries admin(cluster);
  const auto groups = co_await admin.groups(address);
  if (!groups) co_return std::unexpected(groups.error());
  std::vector<std::vector<std::string>> shares(kInFlightMax);
  std::size_t count = 0;
  for (const auto& [group, config] : groups->subscription_group_table) shares[count++ % kInFlightMax].push_back(group);
  std::vector<boost::asio::awaitable<Result<GroupProcesses>>> reads;
  reads.reserve(shares.size());
  for (auto& share : shares) reads.push_back(read_processes(admin, address, std::move(share)));
  auto parts = co_await rocketmq::gather(cluster->io(), std::move(reads));
  Result<GroupProcesses> all;
  for (auto& part : parts) merge_processes(all, std::move(part));
  co_return all;
}

// The views of all brokers, merged.
struct Subscriptions {
  std::map<std::string, std::set<lag::MessageFilter>> filters;  // by topic
  Topics committed;
  std::set<std::string> start_positions;
  bool hides_start = false;
  bool broadcasts = false;
  std::optional<Error> failure;  // of a broker

  void add(const Result<BrokerView>& view) {
    if (!view) {
      failure = view.error();
      return;
    }
    for (const std::string& topic : view->committed_topics) {
      if (!queueing::is_retry_topic(topic)) committed.insert(topic);
    }
    if (!view->consumers) return;
    broadcasts |= view->consumers->message_model == wire::kBroadcasting;
    start_positions.insert(view->consumers->consume_from_where);
    hides_start |= view->consumers->consume_type == "CONSUME_ACTIVELY" &&
                   view->consumers->consume_from_where == wire::kConsumeFromLastOffset;
    for (const auto& [topic, subscription] : view->consumers->subscription_table) {
      if (!queueing::is_retry_topic(topic)) filters[topic].insert(lag::filter_of(subscription));
    }
  }
};

class RocketmqGroup : public LiveGroup {
 public:
  RocketmqGroup(std::shared_ptr<rocketmq::Cluster> cluster, std::string group)
      : cluster_(std::move(cluster)), group_(std::move(group)), lag_(cluster_) {}

  Result<GroupFacts> inspect(Topics topics) override {
    GroupFacts facts;
    facts.group = group_;
    const auto subscriptions = read_subscriptions();
    facts.broker_addresses = broker_addresses_;
    if (!subscriptions) return std::unexpected(subscriptions.error());
    if (subscriptions->broadcasts) return fail(Errc::unimplemented, "{}", lag::kBroadcasts);
    list_consumed_topics(*subscriptions, facts);
    if (subscriptions->failure) {
      if (topics.empty() && !facts.has_subscription) return std::unexpected(*subscriptions->failure);
      facts.warnings.push_back("a broker could not be read: " + subscriptions->failure->message);
    }
    topics_ = topics.empty() ? facts.consumed : Topics();
    for (const std::string& topic : topics) topics_.insert(cluster_->full_name(topic));
    if (topics_.empty()) {
      if (is_at_endpoint_) return fail(Errc::not_found, "this endpoint lists no topics of the group; pass --topic");
      return fail(Errc::not_found,
                  "the group has no consumers and no committed offsets; check its name with `gantry group list`, or "
                  "start a consumer");
    }
    const Readings readings = read();
    for (const auto& reading : readings) {
      if (!reading && reading.error().code == Errc::not_found && topics_.size() > 1)
        return fail(Errc::not_found, "{}; --topic selects the others", reading.error().message);
      if (!reading) return std::unexpected(reading.error());
      if (!reading->lag) return fail(Errc::unavailable, "topic {}: {}", reading->topic, reading->unknown.front());
      add_topic(*reading, *subscriptions, facts);
    }
    facts.starts_at_first_offset = subscriptions->start_positions == std::set<std::string>{"CONSUME_FROM_FIRST_OFFSET"};
    facts.hides_start = subscriptions->hides_start;
    return facts;
  }

  Readings read() override {
    constexpr lag::LagNeeds kNeeds{.age = false,
                                   .retry = true,
                                   .dead_letter = false,
                                   .consumers = true,
                                   .own_share = true,
                                   .reports = true,
                                   .waits_for_reports = true};
    std::vector<boost::asio::awaitable<Result<lag::LagReading>>> reads;
    for (const std::string& topic : topics_)
      reads.push_back(lag_.read({topic, group_, lag::OffsetResetPolicy::earliest, kNeeds}));
    return run_blocking(cluster_->io(), rocketmq::gather(cluster_->io(), std::move(reads)));
  }

  Result<GroupProcesses> read_all_processes() override {
    rocketmq::AdminQueries admin(cluster_);
    const auto masters = run_blocking(cluster_->io(), admin.masters());
    if (!masters) return std::unexpected(masters.error());
    std::vector<boost::asio::awaitable<Result<GroupProcesses>>> reads;
    for (const auto& [name, address] : *masters) reads.push_back(read_broker_processes(cluster_, address));
    Result<GroupProcesses> all;
    for (auto& part : run_blocking(cluster_->io(), rocketmq::gather(cluster_->io(), std::move(reads))))
      merge_processes(all, std::move(part));
    return all;
  }

  std::set<std::string> broker_addresses() override { return broker_addresses_; }

 private:
  Result<Subscriptions> read_subscriptions() {
    rocketmq::AdminQueries admin(cluster_);
    const auto info = run_blocking(cluster_->io(), admin.cluster_info());
    is_at_endpoint_ = !info && rocketmq::is_refusal(info.error());
    if (!info && !is_at_endpoint_) return std::unexpected(info.error());
    Subscriptions subscriptions;
    if (is_at_endpoint_) {  // It knows the consumers itself, so the request needs no broker's name.
      const std::string& address = cluster_->name_servers().front();
      const auto view = run_blocking(
          cluster_->io(),
          read_broker_view(admin, address, rocketmq::behind_endpoint(address, ""), cluster_->full_name(group_)));
      subscriptions.add(view);
      return subscriptions;
    }
    std::vector<boost::asio::awaitable<Result<BrokerView>>> reads;
    for (const auto& [name, broker] : info->broker_addr_table) {
      for (const auto& [id, address] : broker.broker_addrs) broker_addresses_.insert(address);
      if (const std::string* master = rocketmq::master_of(broker)) {
        reads.push_back(read_broker_view(admin, name, *master, cluster_->full_name(group_)));
      } else {
        subscriptions.add(fail(Errc::unavailable, "{} has no master", name));
      }
    }
    for (const auto& view : run_blocking(cluster_->io(), rocketmq::gather(cluster_->io(), std::move(reads))))
      subscriptions.add(view);
    return subscriptions;
  }

  static void list_consumed_topics(const Subscriptions& subscriptions, GroupFacts& facts) {
    facts.has_subscription = !subscriptions.filters.empty();
    Topics abandoned = subscriptions.committed;
    for (const auto& [topic, filters] : subscriptions.filters) {
      facts.consumed.insert(topic);
      abandoned.erase(topic);
    }
    if (!facts.has_subscription) {
      facts.consumed = subscriptions.committed;
    } else if (!abandoned.empty()) {
      facts.warnings.push_back(fmt::format("the group has offsets in {}, but no subscription", list_text(abandoned)));
    }
  }

  static void add_topic(const lag::LagReading& reading, const Subscriptions& subscriptions, GroupFacts& facts) {
    TopicFacts& topic = facts.topics[reading.topic];
    topic.queues = static_cast<std::int32_t>(reading.queues.size());
    topic.pop = reading.pop;
    const auto filters = subscriptions.filters.find(reading.topic);
    if (filters == subscriptions.filters.end()) {
      topic.filter = reading.filter;  // RocketMQ 5 remembers the filter of recent POP and pull requests.
    } else if (filters->second.size() == 1) {
      topic.filter = *filters->second.begin();
    }
    for (const lag::QueueReading& queue : reading.queues) facts.brokers.insert(queue.broker);
    facts.has_commits |=
        subscriptions.committed.contains(reading.topic) ||
        std::ranges::any_of(reading.queues, [](const auto& queue) { return queue.consumer_offset > 0; });
    if (reading.consumers) facts.consumers = std::max(facts.consumers.value_or(0), *reading.consumers);
    std::ranges::copy(reading.warnings, std::back_inserter(facts.warnings));
  }

  std::shared_ptr<rocketmq::Cluster> cluster_;
  std::string group_;
  lag::RocketmqLag lag_;
  Topics topics_;
  bool is_at_endpoint_ = false;
  std::set<std::string> broker_addresses_;
};

}  // namespace

std::unique_ptr<LiveGroup> rocketmq_group(std::shared_ptr<rocketmq::Cluster> cluster, std::string group) {
  return std::make_unique<RocketmqGroup>(std::move(cluster), std::move(group));
}

void close(rocketmq::Cluster& cluster) {
  cluster.stop();
  cluster.io().restart();
  cluster.io().run();
}

}  // namespace gantry::init
