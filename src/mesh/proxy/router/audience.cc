#include "proxy/router/audience.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "proxy/discovery/topic_brokers.h"
#include "queueing/topic_names.h"

namespace gantry::proxy {

namespace asio = boost::asio;

namespace {

// Masters that are told of a producer, whatever it sends: then it can be asked about transactions of its group from before. Where there are more, those of its
// topics are, as without us.
constexpr std::size_t kMastersTold = 32;
// Of a client's subscriptions. The brokers of further ones hear of it with its first request.
constexpr std::size_t kTopicsMax = 1'000;

constexpr std::size_t kMeetingBrokersMax = 3, kMeetingsMax = 32;

// Where topics share brokers, those have heard of whoever subscribes any of them.
void meet_at(std::vector<MeetingPlace>& places, const std::vector<std::string>& brokers) {
  for (MeetingPlace& place : places) {
    MeetingPlace shared;
    std::ranges::set_intersection(place, brokers, std::back_inserter(shared));
    if (shared.empty()) continue;
    place = std::move(shared);
    return;
  }
  if (places.size() < kMeetingsMax) places.push_back(brokers);
}

// The audience of a client that no subscription ties to particular brokers.
asio::awaitable<std::vector<std::string>> general_audience(std::set<std::string, std::less<>> topics,
                                                           std::vector<ClusterPtr> clusters,
                                                           Discovery::Deadline deadline) {
  std::vector<std::string> masters, addresses;
  for (const ClusterPtr& cluster : clusters) std::ranges::copy(cluster->masters(), std::back_inserter(masters));
  if (masters.size() <= kMastersTold) co_return masters;
  for (const std::string& topic : topics) {
    const TopicBrokers found = co_await brokers_of(topic, clusters, false, deadline);
    for (const BrokerAt& broker : found.all) {
      if (!broker.address.empty()) addresses.push_back(broker.address);
    }
  }
  if (addresses.empty()) addresses.push_back(masters.front());
  co_return addresses;
}

}  // namespace

asio::awaitable<Audience> audience_of(wire::HeartbeatData client, std::set<std::string, std::less<>> topics,
                                      std::vector<ClusterPtr> clusters) {
  Audience audience;
  const auto deadline = std::chrono::steady_clock::now() + kDiscoveryTimeout;
  struct Place {
    std::vector<std::string> brokers;
    std::set<std::string, std::less<>> clusters;
  };
  std::map<std::string, Place, std::less<>> known;  // by topic
  bool has_unplaced_group = false;  // It is a member all the same, as the workers of RocketMQ Connect are.
  for (const auto& consumer : client.consumer_data_set) {
    std::vector<MeetingPlace> places;
    for (const auto& subscription : consumer.subscription_data_set) {
      const auto [topic, is_new] = known.try_emplace(subscription.topic);
      auto& [brokers, in] = topic->second;
      if (is_new && known.size() <= kTopicsMax) {
        // an error is a topic that does not exist yet, as a rule the group's own for retries
        const TopicBrokers found = co_await brokers_of(subscription.topic, clusters, true, deadline);
        if (found.error && found.error->code != Errc::not_found)  // who says nothing may have it
          for (const ClusterPtr& cluster : clusters) in.insert(cluster->name);
        for (const BrokerAt& broker : found.all) {
          in.insert(broker.cluster->name);
          if (!broker.address.empty()) brokers.push_back(broker.address);
        }
        std::ranges::sort(brokers);
        std::ranges::copy(brokers, std::back_inserter(audience.addresses));
      }
      if (queueing::is_retry_topic(subscription.topic)) continue;  // it may be another application's, too
      if (!brokers.empty()) meet_at(places, brokers);
      if (clusters.size() > 1 && !in.empty()) audience.homes[consumer.group_name].insert(in.begin(), in.end());
    }
    for (MeetingPlace& place : places) place.resize(std::min(place.size(), kMeetingBrokersMax));
    audience.meetings[consumer.group_name] = std::move(places);
    // With several clusters, a group of this name in one that lacks its topics may be another application's.
    const bool has_topics = std::ranges::any_of(consumer.subscription_data_set, [](const auto& subscription) {
      return !queueing::is_retry_topic(subscription.topic);
    });
    has_unplaced_group |= !client.without_sub && audience.meetings[consumer.group_name].empty() && (!has_topics || clusters.size() == 1);
  }
  if (is_producer(client) || has_unplaced_group) {
    std::vector<std::string> told = co_await general_audience(std::move(topics), std::move(clusters), deadline);
    std::ranges::move(told, std::back_inserter(audience.addresses));
  }
  co_return audience;
}

}  // namespace gantry::proxy
