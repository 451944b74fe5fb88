#include "proxy/downstream/listeners.h"

#include <utility>

#include "net/endpoint.h"

namespace gantry::proxy {

Result<void> Listeners::start() {
  if (auto opened = open({}, config_.listen.port); !opened) return opened;
  for (const auto& [broker, port] : config_.broker_ports) {
    if (auto opened = open(broker, port); !opened) return opened;
  }
  return {};
}

Result<void> Listeners::open(const std::string& broker, std::uint16_t port) {
  if (auto listening = listen(broker, port); !listening) return listening;
  const std::uint16_t bound_port = listeners_.back().server.port();
  if (config_.vip_channel && port > kVipPortBelow) {
    if (auto listening = listen(broker, port - kVipPortBelow); !listening) {
      listeners_.pop_back();
      return listening;
    }
  }
  if (!broker.empty()) broker_ports_.emplace(broker, bound_port);
  return {};
}

Result<void> Listeners::listen(const std::string& broker, std::uint16_t port) {
  remoting::ServerConfig config{.host = config_.listen.host,
                                .port = port,
                                .limits = config_.limits,
                                .tls = tls_,
                                .tls_required = config_.tls_required,
                                .open = open_connections_};
  remoting::Server& server = listeners_.emplace_back(io_, std::move(config), broker).server;
  connections_.serve(server, broker);
  auto started = server.start();
  if (!started) listeners_.pop_back();
  return started;
}

void Listeners::use_tls(std::shared_ptr<net::TlsContext> tls) {
  tls_ = std::move(tls);
  for (Listener& listener : listeners_) listener.server.use_tls(tls_);
}

void Listeners::stop_accepting() {
  for (Listener& listener : listeners_) listener.server.stop_accepting();
}

void Listeners::stop() {
  for (Listener& listener : listeners_) listener.server.stop();
}

std::string Listeners::address_for(const remoting::Peer& client, std::string_view broker) const {
  std::uint16_t port = config_.advertised ? config_.advertised->port : main_port();
  if (const auto dedicated = broker_ports_.find(broker); dedicated != broker_ports_.end()) port = dedicated->second;
  if (config_.advertised) return net::to_string(net::Endpoint{config_.advertised->host, port});
  return net::to_string(boost::asio::ip::tcp::endpoint(client.local_endpoint().address(), port));
}

std::vector<ListenerView> Listeners::views() const {
  std::vector<ListenerView> views;
  for (const Listener& listener : listeners_) {
    const auto stats = listener.server.stats();
    views.push_back({net::to_string(net::Endpoint{config_.listen.host, listener.server.port()}), listener.broker,
                     stats.connections, stats.accepted, stats.refused});
  }
  return views;
}

}  // namespace gantry::proxy
