#include "proxy/discovery/advertised_addresses.h"

#include <algorithm>

namespace gantry::proxy {

namespace asio = boost::asio;

wire::Host to_wire_host(const asio::ip::address& address) {
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return to_wire_host(asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()));
  if (address.is_v6()) return {.address = address.to_v6().to_bytes(), .v6 = true};
  wire::Host host;
  std::ranges::copy(address.to_v4().to_bytes(), host.address.begin());
  return host;
}

void AdvertisedAddresses::start(std::uint16_t main_port) {
  main_port_ = configured_ ? configured_->port : main_port;
  if (!configured_) return;
  boost::system::error_code is_name;
  const auto address = asio::ip::make_address(configured_->host, is_name);
  if (is_name) return resolve();
  *resolved_ = Resolved{to_wire_host(address)};
}

void AdvertisedAddresses::stop() {
  alarm_.stop();
  if (lookup_) lookup_->cancel();
}

void AdvertisedAddresses::resolve() {
  constexpr std::chrono::seconds kInterval{30};
  alarm_.ring_after(kInterval);
  lookup_ = net::Lookup::start(io_.get_executor(), configured_->host, kInterval);
  const bool is_service = configured_->host.ends_with(".svc") || configured_->host.contains(".svc.");
  lookup_->async_wait([lookup = lookup_, resolved = resolved_, is_service](const boost::system::error_code&) {
    const auto addresses = lookup->result();
    if (!addresses) return;
    // The lowest address is the same on every replica, and IPv4 sorts first.
    const wire::Host host = to_wire_host(std::ranges::min(*addresses));
    *resolved = Resolved{host, is_service && std::ranges::count_if(*addresses, &asio::ip::address::is_v4) == 1};
  });
}

std::uint16_t AdvertisedAddresses::port_of(std::string_view broker) const {
  const auto dedicated = broker_ports_.find(broker);
  return dedicated == broker_ports_.end() ? main_port_ : dedicated->second;
}

std::string AdvertisedAddresses::address(const remoting::Peer& client, bool is_cpp_client,
                                         std::string_view broker) const {
  if (is_cpp_client && *resolved_ && (*resolved_)->is_cluster_ip) return wire::to_string(store_host({}, broker));
  if (configured_) return net::to_string(net::Endpoint{configured_->host, port_of(broker)});
  return net::to_string(asio::ip::tcp::endpoint(client.local_endpoint().address(), port_of(broker)));
}

wire::Host AdvertisedAddresses::store_host(const wire::Host& local, std::string_view broker) const {
  wire::Host host = *resolved_ ? (*resolved_)->host : local;
  host.port = port_of(broker);
  return host;
}

}  // namespace gantry::proxy
