#include "proxy/downstream/listeners.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "net/clock.h"
#include "net/endpoint.h"

namespace gantry::proxy {

Result<void> Listeners::start() {
  if (auto opened = open({}, config_.listen.port); !opened) return opened;
  for (const auto& [broker, port] : config_.broker_ports) {
    if (auto opened = open(broker, port); !opened) return opened;
  }
  addresses_.start(main_port());
  is_accepting_ = true;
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
  if (!broker.empty()) addresses_.set_broker_port(broker, bound_port);
  return {};
}

Result<void> Listeners::listen(const std::string& broker, std::uint16_t port) {
  remoting::ServerConfig config{.host = config_.listen.host,
                                .port = port,
                                .limits = config_.limits,
                                .tls = tls_,
                                .tls_required = config_.requires_tls(),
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
  is_accepting_ = false;
  for (Listener& listener : listeners_) listener.server.stop_accepting();
}

void Listeners::stop() {
  is_accepting_ = false;
  addresses_.stop();
  for (Listener& listener : listeners_) listener.server.stop();
}

void Listeners::close_port(const std::string& broker) {
  const auto serves = [&](const Listener& one) { return one.broker == broker && !one.is_withdrawn; };
  const auto first = std::ranges::find_if(listeners_, serves);  // Its VIP channel comes second.
  if (broker.empty() || first == listeners_.end() || !is_accepting_) return;
  spdlog::info("proxy: port {} is closed until broker {} returns", first->server.port(), broker);
  closed_[broker] = first->server.port();
  stop_listening(broker);
  connections_.close_producers_of(broker);
}

void Listeners::reopen_port(std::string_view broker) {
  const auto closed = closed_.find(broker);
  if (closed == closed_.end() || !is_accepting_) return;
  listeners_.remove_if([](const Listener& one) { return one.is_withdrawn && one.server.stats().connections == 0; });
  if (const auto opened = open(closed->first, closed->second)) {
    spdlog::info("proxy: port {} serves broker {} again", closed->second, broker);
    connections_.admit_producers_of(closed->first);
    closed_.erase(closed);
  } else if (log_limit_.admit()) {
    spdlog::error("proxy: broker {} has returned, but its port stays closed: {}", broker, opened.error().message);
  }
}

void Listeners::assign_port(std::string_view broker) {
  reopen_port(broker);
  if (!config_.broker_port_range || !is_accepting_ || broker.empty() || config_.broker_ports.contains(broker)) return;
  const std::uint16_t port = port_of_broker(broker, *config_.broker_port_range);
  const auto [rivals, retired] = claims_.claim(port, broker, net::steady_now_ms());
  for (const std::string& former : retired) retire(former);
  const std::string name(broker);
  if (!rivals.empty()) {
    // Another replica may have discovered the two in the opposite order, so neither keeps the port.
    if (!unassigned_.insert(name).second) return;
    unassigned_.insert(rivals.front());
    withdraw_port(rivals.front());
    return spdlog::error(
        "proxy: --broker-ports: brokers {} and {} collide on port {}, so neither gets it: give the newer one a "
        "port outside the range with --broker-port NAME=PORT",
        rivals.front(), name, port);
  }
  if (assigned_.contains(name)) return;
  if (const auto opened = open(name, port)) {
    assigned_.insert(name);
    unassigned_.erase(name);
    spdlog::info("proxy: port {} serves broker {}", port, name);
  } else if (unassigned_.insert(name).second) {
    spdlog::error("proxy: --broker-ports: broker {} has no port: {}", name, opened.error().message);
  }
}

void Listeners::assign_ports(const PortClaims::Names& all_brokers) {
  claims_.on_brokers(all_brokers, net::steady_now_ms());
  for (const std::string& broker : all_brokers) assign_port(broker);
}

// Open connections stay with the broker that they were made for.
void Listeners::withdraw_port(const std::string& broker) {
  assigned_.erase(broker);
  closed_.erase(broker);
  connections_.admit_producers_of(broker);
  addresses_.remove_broker_port(broker);
  stop_listening(broker);
}

void Listeners::stop_listening(const std::string& broker) {
  for (Listener& listener : listeners_) {
    if (listener.broker != broker) continue;
    listener.is_withdrawn = true;
    listener.server.stop_accepting();
  }
}

// A client would use a connection that it still has to this port for the next broker, so it must connect again.
void Listeners::retire(const std::string& broker) {
  withdraw_port(broker);
  unassigned_.erase(broker);
  for (Listener& listener : listeners_) {
    if (listener.broker == broker)
      listener.server.handle_others([](remoting::Request&& request) { request.from->close(); });
  }
  listeners_.remove_if([](const Listener& one) { return one.is_withdrawn && one.server.stats().connections == 0; });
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
