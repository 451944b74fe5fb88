// Fills the cache on demand: polls each subscribed topic, applies the configured routes and publishes the result.
// Runs on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/alarm.h"
#include "route_config/mesh.h"
#include "xds_server/cluster_poller.h"
#include "xds_server/cluster_publisher.h"
#include "xds_server/resource_cache.h"
#include "xds_server/topic_rules.h"

namespace gantry::xds_server {

class Publisher {
 public:
  using Clock = std::chrono::steady_clock;

  // A topic without subscribers stays this long, so that a restarted proxy finds it even during a name server outage.
  static constexpr std::chrono::seconds kIdleRetention{60};
  static constexpr std::size_t kIdleTopicsMax = 10'000;  // further ones are dropped at once

  // The cache must outlive the publisher. Call configure() before the event loop runs.
  Publisher(boost::asio::io_context& io, ResourceCache& cache, PollerConfig config);
  ~Publisher();

  // After an error, nothing has changed.
  Result<void> configure(const route_config::Mesh& mesh);

  // Called once for each configure(), when the brokers of all its clusters are known and before they are published.
  // The argument is the result of routing::BrokerNames. If it returns false, they are not published.
  std::function<bool(const Result<void>&)> accepts_broker_names = [](const Result<void>&) { return true; };

  const std::vector<std::unique_ptr<ClusterPoller>>& pollers() const { return pollers_; }
  std::size_t topics() const { return topics_.size(); }
  std::size_t layouts() const { return clusters_.layouts(); }

 private:
  struct Topic {
    std::vector<std::string> layouts;  // acquired from `clusters_`
    bool exists = false;
  };
  std::unique_ptr<ClusterPoller> make_poller(const std::string& cluster);
  void on_subscribed(const std::string& name);
  void on_unused(const std::string& name);
  void drop(const std::string& name);
  void publish_brokers();
  QueuesByCluster queues_of(const std::string& topic) const;
  std::optional<std::vector<Layout>> layouts_of(const std::string& topic, const std::vector<Rule>& rules) const;
  void publish(const std::string& name, Topic& topic);
  void republish_all();
  void republish_batch();
  void tick();

  boost::asio::io_context& io_;
  ResourceCache& cache_;
  PollerConfig config_;
  std::vector<std::unique_ptr<ClusterPoller>> pollers_;
  TopicRules rules_;
  ClusterPublisher clusters_;
  std::map<std::string, Topic> topics_;
  std::map<std::string, Clock::time_point> idle_since_;
  std::optional<std::string> republish_from_;  // the next topic of the pass in progress
  bool republish_again_ = false;
  bool was_migrating_ = false;
  bool has_checked_names_ = false;
  net::Alarm republish_alarm_;
  net::Alarm tick_alarm_;
};

}  // namespace gantry::xds_server
