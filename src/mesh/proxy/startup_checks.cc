#include "proxy/startup_checks.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <set>

#include "net/endpoint.h"
#include "wire/acl.h"
#include "wire/codes.h"

namespace gantry::proxy {

Result<void> check_name_servers(const std::string& addresses, const net::Endpoint& listen) {
  const auto endpoints = net::parse_endpoints(addresses);
  if (!endpoints) return std::unexpected(endpoints.error());
  const auto is_this_machine = [](const std::string& host) {
    return host == "127.0.0.1" || host == "localhost" || host == "::1" || host == "0.0.0.0" || host == "::";
  };
  for (const net::Endpoint& endpoint : *endpoints) {
    const bool is_here =
        endpoint.host == listen.host || (is_this_machine(endpoint.host) && is_this_machine(listen.host));
    if (is_here && endpoint.port != 0 && endpoint.port == listen.port)
      return fail(Errc::invalid_argument,
                  "name server {} is this proxy's own address: give the real one (--namesrv, or NAMESRV_ADDR)",
                  net::to_string(endpoint));
  }
  return {};
}

void warn_of_settings(const Config& config, const Clusters& clusters) {
  const std::size_t brokers = std::max<std::size_t>(clusters.masters().size(), 1);
  if (const std::size_t clients = config.open_files_max / (1 + brokers); clients < config.limits.connections_max)
    spdlog::info(
        "proxy: {} open files are enough for {} clients, as each takes one and one for each of {} brokers, and "
        "--connections-max is {}: raise the limit (ulimit -n, LimitNOFILE)",
        config.open_files_max, clients, brokers, config.limits.connections_max);
  for (const auto& [broker, port] : config.broker_ports) {
    // it may come later, or was mistyped
    if (!clusters.any_pending() && !clusters.masters().empty() && clusters.owner(broker) == nullptr)
      spdlog::warn("proxy: port {} is for broker {}, which no name server knows", port, broker);
    if (std::ranges::any_of(config.broker_ports,
                            [&](const auto& other) { return other.second + kVipPortBelow == port; }))
      spdlog::warn(
          "proxy: broker {}'s port {} is 2 above another's, which Java clients before 4.5 take for it: leave room",
          broker, port);
  }
}

void warn_of_unchecked_users(const Config& config, const Clusters& clusters, remoting::Client& client,
                             const std::function<void()>& on_found) {
  constexpr std::chrono::seconds kTimeout{10};
  const std::string_view unchecked = config.checks_access() ? "remoting clients" : "clients";
  for (const ClusterPtr& cluster : clusters.all()) {
    std::set<std::string_view> asked;
    for (const auto& [name, broker] : cluster->discovery->brokers()) {
      const std::string* address = broker_address(broker, true);
      if (address == nullptr || !asked.insert(broker.cluster).second) continue;
      const auto connection = client.open(*address);
      if (!connection) continue;
      auto on_config = [connection = *connection, name, unchecked, on_found](Result<wire::Command>&& response) {
        connection->close();
        // A broker that authenticates rejects the request, which is unsigned.
        if (!response || !wire::acl_settings_of(response->body).stores_users) return;
        spdlog::warn(
            "proxy: broker {} stores ACL users, but neither it nor this proxy checks {}: they can use every topic and "
            "read all passwords. Start the proxy with --acl",
            name, unchecked);
        on_found();
      };
      (*connection)->send_request(wire::make_request(wire::request_code::kGetBrokerConfig), kTimeout, std::move(on_config));
    }
  }
}

}  // namespace gantry::proxy
