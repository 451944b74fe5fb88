// Keeps the cache's CDS and EDS resources up to date: the brokers' own clusters, and the layouts that topics use.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "xds_server/layout.h"
#include "xds_server/resource_cache.h"

namespace gantry::xds_server {

class ClusterPublisher {
 public:
  using Clock = std::chrono::steady_clock;

  // An unused layout stays this long, so that proxies can move to its successor first.
  static constexpr std::chrono::seconds kLayoutRetention{30};
  // A broker hides others of its name for this long after it disappears, or a restart would mix up their offsets.
  static constexpr std::chrono::minutes kNameRetention{10};

  explicit ClusterPublisher(ResourceCache& cache) : cache_(cache) {}

  // `clusters` is in the order of the configuration. A broker name stays with the cluster that had it first.
  void set_brokers(std::vector<std::pair<std::string, Brokers>> clusters, const std::string& stale_reason,
                   Clock::time_point now);
  const BrokersByCluster& brokers() const { return brokers_; }

  // Publishes the layout unless it is in use already, and returns its cluster name. Each call needs one release().
  std::string acquire(Layout layout);
  void release(const std::string& name, Clock::time_point now);
  std::size_t layouts() const { return layouts_.size(); }

  // Applies both retention times. Returns true if a broker name became free, which calls for set_brokers().
  bool expire(Clock::time_point now);

 private:
  struct SharedLayout {
    Layout layout;
    std::size_t users = 0;
    Clock::time_point released_at{};
  };
  void remove(const std::string& name);

  ResourceCache& cache_;
  BrokersByCluster brokers_;
  std::map<std::pair<std::string, std::string>, Clock::time_point> departed_at_;  // by cluster and broker name
  std::map<std::string, SharedLayout> layouts_;
};

}  // namespace gantry::xds_server
