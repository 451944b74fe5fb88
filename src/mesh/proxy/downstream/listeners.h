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

#include "net/log_limit.h"
#include "proxy/config/config.h"
#include "proxy/discovery/advertised_addresses.h"
#include "proxy/downstream/connection_manager.h"
#include "proxy/downstream/port_claims.h"
#include "proxy/telemetry/view.h"

namespace gantry::proxy {

class Listeners {
 public:
  Listeners(boost::asio::io_context& io, const Config& config, ConnectionManager& connections,
            AdvertisedAddresses& addresses)
      : io_(io), config_(config), connections_(connections), addresses_(addresses) {}

  Result<void> start();  // An error names the port.
  void use_tls(std::shared_ptr<net::TlsContext> tls);
  void stop_accepting();
  void stop();

  std::uint16_t main_port() const { return listeners_.front().server.port(); }
  // Opens the broker's port in the range of --broker-ports, unless it already has one. If the port is in use, or if two
  // brokers map to it, they are served on the main port and the problem is logged once.
  void assign_port(std::string_view broker);
  void assign_ports(const PortClaims::Names& all_brokers);
  // Closes the broker's own port, if it has one, until assign_port() names it again. Clients then try another broker
  // as they do without a proxy. Asynchronous Java sends do not do that after an error response.
  void close_port(const std::string& broker);
  std::size_t brokers_without_port() const { return unassigned_.size(); }
  std::vector<ListenerView> views() const;

 private:
  struct Listener {
    Listener(boost::asio::io_context& io, remoting::ServerConfig config, std::string broker_name)
        : broker(std::move(broker_name)), server(io, std::move(config)) {}
    std::string broker;  // Empty for the main port.
    remoting::Server server;
    bool is_withdrawn = false;
  };
  // Opens the port and, if enabled, its VIP channel.
  Result<void> open(const std::string& broker, std::uint16_t port);
  Result<void> listen(const std::string& broker, std::uint16_t port);
  void withdraw_port(const std::string& broker);
  void stop_listening(const std::string& broker);
  void reopen_port(std::string_view broker);
  void retire(const std::string& broker);

  boost::asio::io_context& io_;
  const Config& config_;
  ConnectionManager& connections_;
  AdvertisedAddresses& addresses_;
  std::shared_ptr<net::TlsContext> tls_;
  std::shared_ptr<std::size_t> open_connections_ = std::make_shared<std::size_t>(0);  // One limit for all ports.
  std::list<Listener> listeners_;                                                     // The main port comes first.
  bool is_accepting_ = false;

  PortClaims claims_;
  PortClaims::Names assigned_, unassigned_;
  std::map<std::string, std::uint16_t, std::less<>> closed_;  // The ports of absent brokers.
  net::LogLimit log_limit_;
};

}  // namespace gantry::proxy
