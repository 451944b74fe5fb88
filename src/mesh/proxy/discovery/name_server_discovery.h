// Discovery through RocketMQ name servers.
//
// A restarted name server is empty until the brokers register again, which takes up to 30 s. Only BrokerDirectory
// detects this: it probes the brokers that have disappeared and retains those that respond. Every lookup goes through
// query(), which keeps serving a cached response while that names a retained broker.
#pragma once

#include <boost/asio/io_context.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "proxy/config/config.h"
#include "proxy/discovery/broker_directory.h"
#include "proxy/discovery/clusters.h"
#include "routing/topic_map.h"

namespace gantry::proxy {

class NameServerDiscovery final : public Discovery {
 public:
  // The state turns from stale to down after `down_after` without a response.
  NameServerDiscovery(std::shared_ptr<rocketmq::Cluster> name_servers, std::chrono::milliseconds down_after);
  ~NameServerDiscovery() override { directory_->stop(); }
  // Starts from what the cluster's previous name servers reported. Call it before start().
  void inherit(const NameServerDiscovery& previous);

  void start(std::function<void()> on_update) override;
  void stop() override;
  void use_tls(std::shared_ptr<net::TlsContext> tls) override { name_servers_->use_tls(std::move(tls)); }
  const std::string& source() const override { return name_servers_->config().name_servers; }
  DiscoveryState state() const override;
  const Brokers& brokers() const override { return directory_->brokers(); }
  BrokerPresence presence(std::string_view broker) const override;
  bool has_missing_brokers() const override { return directory_->misses_some(); }
  std::vector<std::string> missing_brokers() const override { return directory_->missed_names(); }
  void refresh(Done done) override { directory_->refresh(std::move(done)); }
  void seek_masters() override { directory_->seek_masters(); }
  bool was_seen_without_master(std::string_view broker) const override {
    return directory_->was_seen_without_master(broker);
  }
  boost::asio::awaitable<Result<rocketmq::Route>> route(std::string topic, Deadline deadline) override;
  bool has_cached_route(std::string_view topic, std::string_view broker) const override;
  boost::asio::awaitable<Result<wire::Command>> query(wire::Command request) override;
  boost::asio::awaitable<Result<void>> delete_route(wire::Command request) override;
  bool detect_loop(const wire::Command& request) override { return directory_->comes_back(request); }

 private:
  static constexpr std::size_t kCacheEntriesMax = 65'536;

  struct CachedRoute {
    rocketmq::Route route;
    std::chrono::steady_clock::time_point fetched_at;
    std::uint64_t directory_version = 0;
  };
  struct Lookup;

  boost::asio::awaitable<Result<wire::Command>> query_until(wire::Command request, Deadline deadline);
  boost::asio::awaitable<bool> names_retained_broker(std::string body);
  boost::asio::awaitable<void> refresh_directory();
  boost::asio::awaitable<Result<rocketmq::Route>> fetch_route(std::string topic, Deadline deadline);
  Result<rocketmq::Route> route_of_unlisted_topic(const std::string& topic);

  std::shared_ptr<rocketmq::Cluster> name_servers_;
  std::function<void()> on_update_;
  const std::shared_ptr<BrokerDirectory> directory_;
  routing::TopicMap<std::string> responses_{kCacheEntriesMax};  // The last good bodies, by request code and subject.
  routing::TopicMap<CachedRoute> routes_{kCacheEntriesMax};     // Decoded for route(), by topic.
  std::map<std::string, std::shared_ptr<Lookup>> lookups_;      // In flight, by topic.
};

// The clusters of a configuration. Unchanged ones are reused from `current`. An error names the cluster.
Result<std::vector<ClusterPtr>> name_server_clusters(boost::asio::io_context& io,
                                                     const std::vector<NameServers>& wanted,
                                                     const std::vector<ClusterPtr>& current,
                                                     std::chrono::milliseconds down_after);

}  // namespace gantry::proxy
