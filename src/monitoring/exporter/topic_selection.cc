#include "exporter/topic_selection.h"

#include <algorithm>

#include "queueing/topic_names.h"
#include "rocketmq/cluster_groups.h"
#include "rocketmq/gather.h"
#include "wire/pop_receipt.h"

namespace gantry::exporter {
namespace {

using GroupsOfTopics = Result<std::set<std::string>>;

boost::asio::awaitable<GroupsOfTopics> groups_of_topics(std::shared_ptr<rocketmq::Cluster> cluster, std::string address,
                                                        const std::set<std::string>& topics) {
  rocketmq::AdminQueries admin(cluster);
  std::set<std::string> groups;
  for (const std::string& topic : topics) {
    const auto listed = co_await admin.groups_of_topic(address, topic);
    if (!listed) co_return std::unexpected(listed.error());
    groups.insert(listed->begin(), listed->end());
  }
  // RocketMQ 5.3.3 lists the topic's own name in the place of its subscribers, and so omits those without offsets.
  if (std::ranges::none_of(topics, [&](const std::string& topic) { return groups.contains(topic); })) co_return groups;
  const auto all = co_await rocketmq::read_broker_groups(cluster, address);
  if (!all) co_return std::unexpected(all.error());
  for (const auto& entry : *all) {
    const Result<wire::ConsumerConnection>& members = entry.second.members;
    if (!members && members.error().code != Errc::not_found) co_return std::unexpected(members.error());
    const auto is_subscribed = [&](const std::string& topic) { return members->subscription_table.contains(topic); };
    if (members && std::ranges::any_of(topics, is_subscribed)) groups.insert(entry.first);
  }
  co_return groups;
}

void add_topics_of_group(const BrokerFacts& broker, const std::string& group, std::set<std::string>& topics) {
  topics.insert({queueing::retry_topic(group), queueing::dead_letter_topic(group)});
  for (const std::string& prefix : {wire::pop_retry_topic_v1("", group), wire::pop_retry_topic_v2("", group)}) {
    for (auto topic = broker.topics.lower_bound(prefix); topic != broker.topics.end(); ++topic) {
      if (!topic->first.starts_with(prefix)) break;
      topics.insert(topic->first);
    }
  }
}

}  // namespace

boost::asio::awaitable<std::optional<TopicSelection>> select_groups(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                    std::set<std::string> topics,
                                                                    const ClusterFacts& facts) {
  if (topics.empty()) co_return std::nullopt;
  TopicSelection selection{std::move(topics), {}};
  std::vector<boost::asio::awaitable<GroupsOfTopics>> requests;
  for (const BrokerFacts& broker : facts.brokers) {
    if (!broker.failed) requests.push_back(groups_of_topics(cluster, broker.address, selection.topics));
  }
  auto lists = co_await rocketmq::gather(cluster->io(), std::move(requests));
  for (GroupsOfTopics& groups : lists) {
    if (!groups) co_return std::nullopt;
    selection.groups.merge(*groups);
  }
  co_return selection;
}

void keep_selected(const TopicSelection& selection, BrokerFacts& broker) {
  // A lite group has its offsets in the lite topics, and not in their parent.
  std::erase_if(broker.groups, [&](const auto& group) {
    return !selection.groups.contains(group.first) && !selection.topics.contains(group.second.lite_parent);
  });
  std::set<std::string> topics = selection.topics;
  for (const std::string& group : selection.groups) add_topics_of_group(broker, group, topics);
  for (const auto& [group, facts] : broker.groups) add_topics_of_group(broker, group, topics);
  if (broker.committed) {
    std::erase_if(*broker.committed, [&](const auto& offsets) {
      return !broker.groups.contains(offsets.first.substr(offsets.first.rfind('@') + 1));
    });
    // A group's retries include those of its other topics.
    for (const auto& [key, offsets] : *broker.committed) topics.insert(key.substr(0, key.rfind('@')));
  }
  std::erase_if(broker.topics, [&](const auto& topic) { return !topics.contains(topic.first); });
}

}  // namespace gantry::exporter
