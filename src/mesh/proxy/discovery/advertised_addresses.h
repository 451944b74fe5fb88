// The addresses that clients are given in place of the brokers' own.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/alarm.h"
#include "net/endpoint.h"
#include "net/resolver.h"
#include "remoting/server.h"
#include "wire/host.h"

namespace gantry::proxy {

// The address in the form that message records use, with port 0.
wire::Host to_wire_host(const boost::asio::ip::address& address);

class AdvertisedAddresses {
 public:
  // Without `configured`, each client is given the address that it connected to.
  AdvertisedAddresses(boost::asio::io_context& io, std::optional<net::Endpoint> configured)
      : io_(io), configured_(std::move(configured)), alarm_(io, [this] { resolve(); }) {}

  void start(std::uint16_t main_port);
  void stop();

  void set_broker_port(const std::string& broker, std::uint16_t port) { broker_ports_[broker] = port; }
  void remove_broker_port(const std::string& broker) { broker_ports_.erase(broker); }
  bool has_broker_ports() const { return !broker_ports_.empty(); }

  // "host:port", for routes. The C++ client sends a failed message back to its store host, and drops it if another
  // thread is just connecting there. So it gets a Service's cluster IP in place of its name, and is connected already.
  std::string address(const remoting::Peer& client, bool is_cpp_client, std::string_view broker) const;
  // For message records, which cannot hold a host name. `local` is the address that the client connected to; it is
  // also used while a configured name does not resolve.
  wire::Host store_host(const wire::Host& local, std::string_view broker) const;

 private:
  struct Resolved {
    wire::Host host;
    bool is_cluster_ip = false;  // Any other name may lead elsewhere for the clients than for the proxy.
  };

  std::uint16_t port_of(std::string_view broker) const;
  void resolve();

  boost::asio::io_context& io_;
  const std::optional<net::Endpoint> configured_;
  std::uint16_t main_port_ = 0;
  std::map<std::string, std::uint16_t, std::less<>> broker_ports_;
  // Shared with the lookup in flight, which can outlive this object.
  std::shared_ptr<std::optional<Resolved>> resolved_ = std::make_shared<std::optional<Resolved>>();
  std::shared_ptr<net::Lookup> lookup_;
  net::Alarm alarm_;
};

}  // namespace gantry::proxy
