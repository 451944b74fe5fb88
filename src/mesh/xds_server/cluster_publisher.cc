#include "xds_server/cluster_publisher.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <set>

#include "xds/codec.h"

namespace gantry::xds_server {

using xds::Type;

void ClusterPublisher::set_brokers(std::vector<std::pair<std::string, Brokers>> clusters,
                                   const std::string& stale_reason, Clock::time_point now) {
  BrokersByCluster before = std::exchange(brokers_, {});
  // A name stays with its cluster, because a change would hide the messages that the former owner has stored.
  std::map<std::string, std::string> owners;
  for (const auto& [cluster, listed] : clusters) {
    for (const auto& [name, broker] : before[cluster]) {
      owners.emplace(name, cluster);
      if (!listed.contains(name)) departed_at_[{cluster, name}] = now;
    }
  }
  for (const auto& [departed, at] : departed_at_) {
    if (std::ranges::count(clusters, departed.first, &std::pair<std::string, Brokers>::first) > 0)
      owners.emplace(departed.second, departed.first);
  }
  for (auto& [cluster, listed] : clusters) {
    for (auto& [name, broker] : listed) {
      if (const std::string& owner = owners.emplace(name, cluster).first->second; owner == cluster) {
        brokers_[cluster].emplace(name, std::move(broker));
      } else {
        spdlog::warn("xds: broker {:?} of cluster {} is hidden, because cluster {} uses its name", name, cluster,
                     owner);
      }
    }
  }

  std::set<std::string> names;
  for (const xds::LoadAssignment& endpoints : broker_clusters(brokers_)) {
    xds::Cluster cluster;
    cluster.name = endpoints.name;
    if (cluster.name == xds::kAllBrokersCluster) cluster.stale_reason = stale_reason;
    cache_.set(Type::cluster, cluster.name, xds::encode(cluster));
    cache_.set(Type::endpoints, cluster.name, xds::encode(endpoints));
    names.insert(cluster.name);
  }
  for (const std::string& name : cache_.wildcard_clusters()) {
    if (!names.contains(name)) remove(name);
  }
  cache_.set_wildcard_clusters(std::move(names));
  for (const auto& [name, shared] : layouts_)
    cache_.set(Type::endpoints, name, xds::encode(endpoints_of(shared.layout, brokers_)));
}

std::string ClusterPublisher::acquire(Layout layout) {
  name_layout(layout);
  const auto [found, is_new] = layouts_.try_emplace(layout.cluster.name);
  auto& [name, shared] = *found;
  ++shared.users;
  if (is_new) {
    cache_.set(Type::cluster, name, xds::encode(layout.cluster));
    cache_.set(Type::endpoints, name, xds::encode(endpoints_of(layout, brokers_)));
    shared.layout = std::move(layout);
  }
  return name;
}

void ClusterPublisher::release(const std::string& name, Clock::time_point now) {
  SharedLayout& shared = layouts_.at(name);
  --shared.users;
  shared.released_at = now;
}

void ClusterPublisher::remove(const std::string& name) {
  cache_.remove(Type::cluster, name);
  cache_.remove(Type::endpoints, name);
}

bool ClusterPublisher::expire(Clock::time_point now) {
  std::erase_if(layouts_, [&](const auto& entry) {
    const bool expired = entry.second.users == 0 && now - entry.second.released_at > kLayoutRetention;
    if (expired) remove(entry.first);
    return expired;
  });
  return std::erase_if(departed_at_, [&](const auto& entry) { return now - entry.second > kNameRetention; }) > 0;
}

}  // namespace gantry::xds_server
