#include <algorithm>

#include "base/list_text.h"
#include "init/blocking.h"
#include "init/live_cluster.h"
#include "lag/rocketmq_lag.h"
#include "queueing/topic_names.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/cluster_groups.h"
#include "rocketmq/for_each.h"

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

class RocketmqGroups : public LiveCluster {
 public:
  explicit RocketmqGroups(std::shared_ptr<rocketmq::Cluster> cluster) : cluster_(std::move(cluster)), lag_(cluster_) {}

  std::vector<Result<GroupFacts>> inspect(const std::vector<GroupQuery>& queries) override {
    rocketmq::AdminQueries admin(cluster_);
    const auto info = run_blocking(cluster_->io(), admin.cluster_info());
    if (!info && !rocketmq::is_refusal(info.error()))
      return std::vector<Result<GroupFacts>>(queries.size(), std::unexpected(info.error()));
    const wire::ClusterInfo* brokers = info ? &*info : nullptr;
    return for_each_group<Result<GroupFacts>>(queries.size(),
                                              [&](std::size_t i) { return inspect_group(queries[i], brokers); });
  }

  std::vector<TimedReadings> read(const std::vector<const GroupFacts*>& groups) override {
    return for_each_group<TimedReadings>(
        groups.size(), [&](std::size_t i) { return read_topics(groups[i]->group, groups[i]->topic_names()); });
  }

  Result<ListedGroups> read_members() override {
    const auto groups = run_blocking(cluster_->io(), rocketmq::read_cluster_groups(cluster_));
    if (!groups) return std::unexpected(groups.error());
    ListedGroups all;
    for (const auto& [name, group] : *groups) {
      std::vector<Member>& members = all.members[name];
      for (const std::string& id : group.client_ids()) members.push_back({process_of_client(id), id});
    }
    return all;
  }

  std::vector<Result<bool>> have_offsets(const std::vector<std::string>& groups) override {
    rocketmq::AdminQueries admin(cluster_);
    const auto info = run_blocking(cluster_->io(), admin.cluster_info());
    // An endpoint does not list a group's offsets, so it may have some.
    if (!info) return std::vector<Result<bool>>(groups.size(), true);
    const auto views = for_each_group<Subscriptions>(
        groups.size(), [&](std::size_t i) { return read_subscriptions(cluster_->full_name(groups[i]), &*info); });
    std::vector<Result<bool>> all;
    all.reserve(views.size());
    for (const Subscriptions& view : views) all.emplace_back(view.failure || !view.committed.empty());
    return all;
  }

  std::set<std::string> broker_addresses() override { return broker_addresses_; }

 private:
  template <class T>
  std::vector<T> for_each_group(std::size_t count, rocketmq::IndexedWork<T> work) {
    boost::asio::io_context& io = cluster_->io();
    return run_blocking(io, rocketmq::for_each(io, count, rocketmq::kGroupsInFlightMax, std::move(work)));
  }

  // `brokers` is null at an endpoint, which refuses admin requests.
  boost::asio::awaitable<Result<GroupFacts>> inspect_group(const GroupQuery& query, const wire::ClusterInfo* brokers) {
    GroupFacts facts;
    facts.group = query.group;
    const Subscriptions subscriptions = co_await read_subscriptions(cluster_->full_name(query.group), brokers);
    facts.broker_addresses = broker_addresses_;
    facts.broadcasts = subscriptions.broadcasts;
    if (facts.broadcasts) co_return facts;
    list_consumed_topics(subscriptions, facts);
    if (subscriptions.failure) {
      if (query.topics.empty() && !facts.has_subscription) co_return std::unexpected(*subscriptions.failure);
      facts.warnings.push_back("a broker could not be read: " + subscriptions.failure->message);
    }
    Topics topics = query.topics.empty() ? facts.consumed : Topics();
    for (const std::string& topic : query.topics) topics.insert(cluster_->full_name(topic));
    if (topics.empty()) {
      if (brokers == nullptr)
        co_return fail(Errc::not_found, "this endpoint lists no topics of the group; pass --topic");
      co_return fail(Errc::not_found,
                     "the group has no consumers and no committed offsets; check its name with `gantry group list`, or "
                     "start a consumer");
    }
    const TimedReadings first = co_await read_topics(query.group, topics);
    for (const auto& reading : first.readings) {
      if (!reading && reading.error().code == Errc::not_found && topics.size() > 1)
        co_return fail(Errc::not_found, "{}; --topic selects the others", reading.error().message);
      if (!reading) co_return std::unexpected(reading.error());
      if (!reading->lag) co_return fail(Errc::unavailable, "topic {}: {}", reading->topic, reading->unknown.front());
      add_topic(*reading, subscriptions, facts);
    }
    facts.starts_at_first_offset = subscriptions.start_positions.size() == 1 &&
                                   subscriptions.start_positions.contains("CONSUME_FROM_FIRST_OFFSET");
    facts.hides_start = subscriptions.hides_start;
    co_return facts;
  }

  boost::asio::awaitable<TimedReadings> read_topics(std::string group, Topics topics) {
    constexpr lag::LagNeeds kNeeds{.age = false,
                                   .retry = true,
                                   .dead_letter = false,
                                   .consumers = true,
                                   .own_share = true,
                                   .reports = true,
                                   .waits_for_reports = true};
    TimedReadings out;
    out.started_at = std::chrono::steady_clock::now();
    std::vector<boost::asio::awaitable<Result<lag::LagReading>>> reads;
    for (const std::string& topic : topics)
      reads.push_back(lag_.read({topic, group, lag::OffsetResetPolicy::earliest, kNeeds}));
    out.readings = co_await rocketmq::gather(cluster_->io(), std::move(reads));
    co_return out;
  }

  boost::asio::awaitable<Subscriptions> read_subscriptions(std::string group, const wire::ClusterInfo* brokers) {
    const rocketmq::AdminQueries admin(cluster_);
    Subscriptions subscriptions;
    std::vector<boost::asio::awaitable<Result<BrokerView>>> reads;
    if (brokers == nullptr) {  // An endpoint knows the consumers itself, so the request needs no broker's name.
      const std::string& address = cluster_->name_servers().front();
      reads.push_back(read_broker_view(admin, address, rocketmq::behind_endpoint(address, ""), group));
    } else {
      for (const auto& [name, broker] : brokers->broker_addr_table) {
        for (const auto& [id, address] : broker.broker_addrs) broker_addresses_.insert(address);
        if (const std::string* master = rocketmq::master_of(broker)) {
          reads.push_back(read_broker_view(admin, name, *master, group));
        } else {
          subscriptions.add(fail(Errc::unavailable, "{} has no master", name));
        }
      }
    }
    const auto views = co_await rocketmq::gather(cluster_->io(), std::move(reads));
    for (const Result<BrokerView>& view : views) subscriptions.add(view);
    co_return subscriptions;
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
  lag::RocketmqLag lag_;
  std::set<std::string> broker_addresses_;
};

}  // namespace

std::unique_ptr<LiveCluster> rocketmq_cluster(std::shared_ptr<rocketmq::Cluster> cluster) {
  return std::make_unique<RocketmqGroups>(std::move(cluster));
}

void close(rocketmq::Cluster& cluster) {
  cluster.stop();
  cluster.io().restart();
  cluster.io().run();
}

}  // namespace gantry::init
