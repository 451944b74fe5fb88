// Runs an ADS session over gRPC: chooses the protocol, moves the messages and tracks the control plane's health.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "net/alarm.h"
#include "net/log_limit.h"
#include "proxy/discovery/xds_snapshot.h"
#include "rpc/client.h"
#include "xds_client/ads_session.h"

namespace gantry::proxy {

class XdsConnection {
 public:
  struct Events {
    std::function<void()> on_open;
    std::function<void(const xds_client::Update&)> on_update;
    std::function<void()> on_status;  // the connection was established, was lost or failed
  };

  // Without a `protocol`, each connection tries delta and then state of the world. `session` must outlive this object.
  XdsConnection(boost::asio::io_context& io, rpc::ClientConfig config, std::optional<xds_client::Protocol> protocol,
                xds_client::AdsSession& session, Events events);

  void start();
  void stop();
  // Sends the session's requests on the next turn of the event loop, so that new subscriptions share a request.
  void flush_soon() { flush_alarm_.ring_after({}); }
  const XdsConnectionStatus& status() const { return status_; }

 private:
  void select(xds_client::Protocol protocol);
  void on_open();
  void on_message(std::string_view message);
  void on_close(const rpc::Status& status);
  void confirm_quiet_stream();
  void watch_stream();
  void watch_for(std::chrono::seconds silence);
  void mark_connected();
  void flush();

  const std::optional<xds_client::Protocol> fixed_protocol_;
  xds_client::AdsSession& session_;
  const Events events_;
  rpc::Client client_;
  net::Alarm flush_alarm_, confirm_alarm_, watch_alarm_;
  net::Alarm::Clock::time_point confirm_at_, watch_at_;
  std::chrono::seconds first_response_timeout_{10};
  bool has_ever_responded_ = false, stream_has_responded_ = false;
  bool is_probing_ = false, is_trying_next_server_ = false;
  XdsConnectionStatus status_;
  net::LogLimit rejection_log_, failure_log_{std::chrono::seconds(30)};
};

}  // namespace gantry::proxy
