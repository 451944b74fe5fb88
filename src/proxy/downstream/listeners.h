// The ports that clients connect to: the main port, which serves all brokers, and ports dedicated to one broker.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "proxy/admin/view.h"
#include "proxy/config/config.h"
#include "proxy/downstream/connection_manager.h"

namespace gantry::proxy {

class Listeners {
 public:
  Listeners(boost::asio::io_context& io, const Config& config, ConnectionManager& connections)
      : io_(io), config_(config), connections_(connections) {}

  Result<void> start();  // An error names the port.
  void use_tls(std::shared_ptr<net::TlsContext> tls);
  void stop_accepting();
  void stop();

  std::uint16_t main_port() const { return listeners_.front().server.port(); }
  // The "host:port" at which this client reaches the broker.
  std::string address_for(const remoting::Peer& client, std::string_view broker) const;
  std::vector<ListenerView> views() const;

 private:
  struct Listener {
    Listener(boost::asio::io_context& io, remoting::ServerConfig config, std::string broker_name)
        : broker(std::move(broker_name)), server(io, std::move(config)) {}
    std::string broker;  // Empty for the main port.
    remoting::Server server;
  };
  // Opens the port and, if enabled, its VIP channel.
  Result<void> open(const std::string& broker, std::uint16_t port);
  Result<void> listen(const std::string& broker, std::uint16_t port);

  boost::asio::io_context& io_;
  const Config& config_;
  ConnectionManager& connections_;
  std::shared_ptr<net::TlsContext> tls_;
  std::shared_ptr<std::size_t> open_connections_ = std::make_shared<std::size_t>(0);  // One limit for all ports.
  std::list<Listener> listeners_;                                                     // The main port comes first.
  std::map<std::string, std::uint16_t, std::less<>> broker_ports_;
};

}  // namespace gantry::proxy
