#include "proxy/filters/pull_via_pop/cached_brokers.h"

namespace gantry::proxy {

std::set<std::string> cached_brokers(const Clusters& clusters, std::string_view topic) {
  std::set<std::string> names;
  for (const ClusterPtr& cluster : clusters.all()) {
    for (const auto& [name, broker] : cluster->discovery->brokers()) {
      if (cluster->discovery->has_cached_route(topic, name)) names.insert(name);
    }
  }
  return names;
}

std::optional<std::string> known_broker(const Clusters& clusters, const ActiveRequest& request) {
  if (request.broker) return request.broker;
  if (clusters.all().size() == 1) {
    const Discovery::Brokers& all = clusters.all().front()->discovery->brokers();
    if (all.size() == 1) return all.begin()->first;
  }
  const std::set<std::string> names = cached_brokers(clusters, request.topic());
  return names.size() == 1 ? std::optional(*names.begin()) : std::nullopt;
}

}  // namespace gantry::proxy
