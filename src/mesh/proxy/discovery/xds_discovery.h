// Discovery through an xDS control plane. A request for a new topic is parked while its route is fetched.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <string>
#include <vector>

#include "net/alarm.h"
#include "proxy/config/xds_config.h"
#include "proxy/discovery/discovery.h"
#include "proxy/discovery/xds_connection.h"
#include "proxy/discovery/xds_snapshot.h"
#include "xds_client/parked_requests.h"
#include "xds_client/topic_cache.h"

namespace gantry::proxy {

class XdsDiscovery final : public Discovery, public OnDemandTopics {
 public:
  static constexpr std::size_t kParkedBytesMax = 32 << 20;  // further requests get SYSTEM_BUSY

  // Fails if the addresses or the TLS files are invalid.
  static Result<std::unique_ptr<XdsDiscovery>> create(boost::asio::io_context& io, XdsConfig config);
  XdsDiscovery(boost::asio::io_context& io, XdsConfig config, rpc::ClientConfig client);

  void start(std::function<void()> on_update) override;
  void stop() override;
  const std::string& source() const override { return config_.servers; }
  DiscoveryState state() const override;
  const Brokers& brokers() const override { return cache_.brokers(); }
  void refresh(Done done) override;
  void seek_masters() override;
  boost::asio::awaitable<Result<rocketmq::Route>> route(std::string topic, Deadline deadline) override;
  bool has_cached_route(std::string_view topic, std::string_view broker) const override;
  boost::asio::awaitable<Result<wire::Command>> query(wire::Command request) override;
  OnDemandTopics* on_demand() override { return this; }

  bool is_pending(std::string_view topic, const wire::Command& request) override;
  void load(std::string topic, const wire::Command& request, Loaded done) override;
  std::shared_ptr<const routing::Route> rule_for(const routing::Request& request) const override;

  XdsView view() const;

 private:
  void fetch(const std::string& topic, std::size_t request_bytes, Loaded done);
  boost::asio::awaitable<Result<void>> wait_for_topic(std::string topic, Deadline deadline);
  Result<void> outcome_of(const std::string& topic) const;
  void resume(const std::vector<std::string>& topics);

  void on_open();
  void on_update(const xds_client::Update& update);
  void on_status();
  void finish_startup();
  void arm_fetch_alarm();
  void expire_fetches();
  void sweep();

  const XdsConfig config_;
  xds_client::AdsSession session_;
  xds_client::TopicCache cache_;
  xds_client::ParkedRequests parked_{kParkedBytesMax};
  XdsConnection connection_;
  net::Alarm fetch_alarm_, sweep_alarm_, startup_alarm_;
  std::function<void()> notify_;
  std::vector<Done> waiting_for_startup_;
  std::int64_t next_seek_ms_ = 0;
  std::uint64_t fetch_timeouts_ = 0;
  bool starting_ = true;  // until the broker list arrives, the first connection fails or kDiscoveryTimeout passes
  bool stopped_ = false;
};

}  // namespace gantry::proxy
