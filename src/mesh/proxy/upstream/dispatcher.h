// The entry to the upstream stage. Sends a request to the address that the router chose, subject to that broker's health.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/scope.h"
#include "proxy/protocol/active_request.h"
#include "proxy/upstream/health_checks.h"
#include "proxy/upstream/held_messages.h"
#include "proxy/upstream/oneway_forwarder.h"
#include "proxy/upstream/upstream_session.h"

namespace gantry::proxy {

class Dispatcher {
 public:
  // A long poll gets `timeout` in addition to its own wait.
  Dispatcher(boost::asio::io_context& io, net::Scope& scope, BrokerPool& pool, HeldMessages& held,
             std::chrono::milliseconds timeout);

  void start() { health_checks_.start(); }

  // Responds to the client with the result.
  void forward(const std::string& address, ActiveRequest&& request);
  // Sends a message and leaves the result to the caller, who may retry elsewhere.
  void send(const std::string& address, const std::shared_ptr<UpstreamSession>& session, wire::Command message,
            remoting::ResponseCallback on_result);

 private:
  enum class Admission { send, verify, hold, reject };
  Admission admit(const std::string& address, const wire::Command& message);
  bool has_healthy_alternative(std::string_view topic, std::string_view address) const;
  void forward_admitted(const std::string& address, ActiveRequest&& request);
  void forward_without_client(const std::string& address, ActiveRequest&& request);
  bool is_foreign_retry_topic(const std::string& address, const ActiveRequest& request) const;
  void hide_foreign_retries(ActiveRequest&& request, std::chrono::milliseconds wait);

  std::vector<std::shared_ptr<UpstreamSession>> sessions_at(const std::string& address) const;
  std::shared_ptr<remoting::Peer> oldest_connection(const std::string& address) const;
  void on_ejected(const std::string& address);
  void on_recovered(const std::string& address);
  void on_sends_stalled(const std::string& address);

  net::Scope& scope_;
  BrokerPool& pool_;
  const std::chrono::milliseconds timeout_;
  HeldMessages& held_;
  OnewayForwarder oneway_;
  HealthChecks health_checks_;
};

}  // namespace gantry::proxy
