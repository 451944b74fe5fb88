#include "proxy/discovery/topic_brokers.h"

namespace gantry::proxy {

boost::asio::awaitable<TopicBrokers> brokers_of(std::string topic, std::vector<UpstreamPtr> clusters, bool reads,
                                                rocketmq::Deadline deadline) {
  TopicBrokers found;
  for (const UpstreamPtr& upstream : clusters) {
    const auto route = co_await upstream->route(topic, deadline);
    if (!route) {
      found.error = route.error();
      continue;
    }
    for (const auto& broker : route->brokers) {
      const std::string* address = upstream->address(broker, reads);
      found.all.push_back({upstream, broker.broker_name, address == nullptr ? std::string() : *address});
    }
  }
  co_return found;
}

}  // namespace gantry::proxy
