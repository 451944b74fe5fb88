#include "proxy/filters/pull_via_pop/group_brokers.h"

#include "proxy/discovery/topic_brokers.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"

namespace gantry::proxy {

boost::asio::awaitable<std::set<std::string>> brokers_of_group(const Clusters& clusters, std::string group,
                                                               std::set<std::string> topics) {
  const auto deadline = std::chrono::steady_clock::now() + kDiscoveryTimeout;
  std::set<std::string> names;
  for (const std::string& topic : topics) {
    const TopicBrokers brokers = co_await brokers_of(topic, clusters.all(), true, deadline);
    for (const BrokerAt& broker : brokers.all) names.insert(broker.name);
  }
  if (!names.empty()) co_return names;
  const std::string retries = queueing::retry_topic(group);
  const TopicBrokers brokers = co_await brokers_of(retries, clusters.all(), true, deadline);
  for (const BrokerAt& broker : brokers.all) names.insert(broker.name);
  co_return names;
}

wire::Command record_query(const std::string& group, std::int32_t queue_id, const std::string& broker) {
  const wire::QueryConsumerOffsetRequestHeader header{group, queueing::retry_topic(group), queue_id, false, broker};
  return wire::make_request(wire::request_code::kQueryConsumerOffset, header);
}

wire::Command record_update(const std::string& group, std::int32_t queue_id, std::int64_t value,
                            const std::string& broker) {
  const wire::UpdateConsumerOffsetRequestHeader header{group, queueing::retry_topic(group), queue_id, value, broker};
  return wire::make_request(wire::request_code::kUpdateConsumerOffset, header);
}

Result<pull_via_pop::Signer> signer_for(const Config& config, const wire::Command& request) {
  if (config.checks_remoting()) return pull_via_pop::Signer();
  return config.pull_via_pop.users.authenticate(request);
}

}  // namespace gantry::proxy
