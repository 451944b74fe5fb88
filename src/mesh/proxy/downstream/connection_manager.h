// The first stage of the pipeline. It keeps the state of each client connection, enforces the limits and the drain, and
// passes requests to the connection's filters. It also delivers the brokers' requests to their clients.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>

#include "net/log_limit.h"
#include "proxy/downstream/draining.h"
#include "proxy/filters/filter_chain.h"
#include "routing/rate_limit.h"

namespace gantry::proxy {

class ConnectionManager {
 public:
  struct Counters {
    std::uint64_t malformed_requests = 0, malformed_responses = 0, rate_limited = 0;
  };

  // `requests_per_s_max` applies to each connection; 0 means no limit.
  ConnectionManager(boost::asio::io_context& io, const FilterStage& filters, BrokerPool& pool,
                    std::uint32_t requests_per_s_max);

  // Handles the server's connections. `broker` is the broker that its port is dedicated to, or empty.
  void serve(remoting::Server& server, std::string broker);
  // The same for a client without a remoting::Server. A GatewayPeer is left to its own drain.
  void on_request(remoting::Request&& received, const std::string& port_broker);
  void on_disconnect(std::uint64_t client_id);
  void drain(std::chrono::milliseconds linger, std::function<void()> done);  // See Draining::begin().
  void stop();
  // Closes the connections that have sent messages on the broker's own port, and those that do so before the next call
  // of admit_producers_of(). Converted consumers keep their receipts.
  void close_producers_of(const std::string& broker);
  void admit_producers_of(const std::string& broker) { absent_brokers_.erase(broker); }

  bool is_draining() const { return draining_.has_begun(); }
  const Counters& counters() const { return counters_; }

 private:
  // Exists from a client's first request until it disconnects.
  struct ClientConnection {
    std::shared_ptr<UpstreamSession> session;
    std::shared_ptr<FilterChain> filters;
    routing::RateLimit rate;
    std::string sends_to;  // The broker of its port, once it has sent a message there.
  };

  ClientConnection& connection_of(const std::shared_ptr<remoting::Peer>& client);
  Result<void> check_rate(ClientConnection& connection, const ActiveRequest& request);
  void on_broker_request(remoting::Request&& request);
  void on_broker_disconnect(std::uint64_t connection_id);

  boost::asio::io_context& io_;
  const FilterStage& filters_;
  BrokerPool& pool_;
  const std::uint32_t requests_per_s_max_;
  std::unordered_map<std::uint64_t, ClientConnection> connections_;
  std::set<std::string> absent_brokers_;  // Their ports are closed.
  Draining draining_;
  Counters counters_;
  net::LogLimit rate_log_;
};

}  // namespace gantry::proxy
