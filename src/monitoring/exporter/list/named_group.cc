#include "exporter/list/named_group.h"

#include <algorithm>

#include "exporter/readings.h"
#include "queueing/lite_topics.h"
#include "rocketmq/admin.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/for_each.h"
#include "rocketmq/gather.h"

namespace gantry::exporter {
namespace {

using TopicNames = std::set<std::string>;

struct FoundTopics {
  TopicNames topics;
  std::set<std::string> unknown;  // Why there may be more.
};

boost::asio::awaitable<FoundTopics> topics_at_broker(rocketmq::AdminQueries admin, std::string broker,
                                                     std::string address, std::string group) {
  FoundTopics found;
  const auto members = co_await admin.consumer_connection(address, group);
  if (members) {
    for (const auto& [topic, subscription] : members->subscription_table) found.topics.insert(topic);
  } else if (members.error().code != Errc::not_found) {
    found.unknown.insert(fmt::format("{}: the group's topics: {}", broker, members.error().message));
    co_return found;
  }
  const auto committed = co_await admin.topics_of_group(address, group);
  if (committed) {
    for (const std::string& topic : *committed) found.topics.emplace(queueing::parent_of_lite_queue(topic));
  } else {
    found.unknown.insert(fmt::format("{}: the group's topics: {}", broker, committed.error().message));
  }
  co_return found;
}

boost::asio::awaitable<Result<FoundTopics>> find_group_topics(std::shared_ptr<rocketmq::Cluster> cluster,
                                                              lag::LagQuery query) {
  rocketmq::AdminQueries admin(cluster);
  auto info = co_await admin.cluster_info();
  if (!info) {
    if (rocketmq::is_refusal(info.error())) info.error().message += "; at a proxy, name the topics with --topic";
    co_return std::unexpected(info.error());
  }
  std::vector<boost::asio::awaitable<FoundTopics>> requests;
  for (const auto& [name, broker] : info->broker_addr_table) {
    const std::string* master = rocketmq::master_of(broker);
    if (master == nullptr && broker.broker_addrs.empty()) continue;
    const std::string& address = master != nullptr ? *master : broker.broker_addrs.begin()->second;
    requests.push_back(topics_at_broker(admin, name, address, query.group));
  }
  auto parts = co_await rocketmq::gather(cluster->io(), std::move(requests));
  FoundTopics all;
  for (FoundTopics& part : parts) {
    all.topics.merge(part.topics);
    all.unknown.merge(part.unknown);
  }
  for (const std::string& name : query.expected_brokers) {
    if (!info->broker_addr_table.contains(name))
      all.unknown.insert(name + ": it is expected, but not registered with the name servers");
  }
  std::erase_if(all.topics, is_own_topic);
  co_return all;
}

boost::asio::awaitable<std::vector<Result<lag::LagReading>>> read_each_topic(boost::asio::io_context& io,
                                                                             lag::LagSource& source,
                                                                             lag::LagQuery query, TopicNames topics) {
  constexpr std::size_t kTopicsAtOnce = 16;
  const std::vector<std::string> names(topics.begin(), topics.end());
  rocketmq::IndexedWork<Result<lag::LagReading>> read_topic = [&](std::size_t index) {
    query.topic = names[index];
    return source.read(query);
  };
  co_return co_await rocketmq::for_each(io, names.size(), kTopicsAtOnce, std::move(read_topic));
}

// Each topic's reading includes the retry topic that all of them share.
std::optional<std::int64_t> retries_of_group(const std::vector<Result<lag::LagReading>>& readings) {
  std::int64_t sum = 0;
  std::set<std::string_view> counted_brokers;
  for (const auto& reading : readings) {
    if (!reading && reading.error().code == Errc::not_found) continue;
    if (!reading || !reading->retry) return std::nullopt;
    sum += *reading->retry;
    for (const auto& [broker, shared] : reading->group_retries) {
      if (!counted_brokers.insert(broker).second) sum -= shared.messages;
    }
  }
  return sum;
}

}  // namespace

boost::asio::awaitable<Result<GroupList>> read_named_group(std::shared_ptr<rocketmq::Cluster> cluster,
                                                           lag::LagSource& source, lag::LagQuery query,
                                                           std::set<std::string> topics) {
  const bool are_topics_named = !topics.empty();
  Result<FoundTopics> found = FoundTopics{std::move(topics), {}};
  if (!are_topics_named) found = co_await find_group_topics(cluster, query);
  if (!found) co_return std::unexpected(found.error());

  GroupList list;
  query.needs.dead_letter = false;
  const auto readings = co_await read_each_topic(cluster->io(), source, query, found->topics);
  std::vector<LagRow> rows;
  std::optional<std::int64_t> consumers;
  std::optional<Error> failure;
  auto reading = readings.begin();
  for (const std::string& topic : found->topics) {
    const Result<lag::LagReading>& one = *reading++;
    if (one) {
      rows.push_back(to_row(topic, *one));
      consumers = std::max(consumers, one->consumers);
    } else if (one.error().code != Errc::not_found) {
      rows.push_back({.name = topic, .unknown = {one.error().message}});
      failure = one.error();
    } else if (are_topics_named) {  // Otherwise the offsets have outlived their topic.
      co_return std::unexpected(one.error());
    }
  }
  if (std::ranges::none_of(readings, [](const auto& one) { return one.has_value(); })) {
    if (failure) co_return std::unexpected(*failure);
    if (!found->unknown.empty()) co_return fail(Errc::unavailable, "{}", *found->unknown.begin());
    co_return fail(Errc::not_found,
                   "group {} has no committed offsets or subscriptions; check its name in the list that `gantry lag` "
                   "prints, or name a topic",
                   query.group);
  }
  GroupRow& group = list.groups.emplace_back(to_group_row(query.group, std::move(rows), std::move(found->unknown)));
  group.consumers = consumers;
  group.retry = retries_of_group(readings);
  sort_by_wait(list);
  co_return list;
}

}  // namespace gantry::exporter
