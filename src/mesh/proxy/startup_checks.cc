#include "proxy/startup_checks.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "http/guard.h"
#include "net/endpoint.h"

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

bool needs_broker_gate(const Config& config) {
  const auto is_local = [](const net::Endpoint& listen) { return http::is_loopback_host(net::to_string(listen)); };
  if (config.checks_remoting() || config.acl.is_disabled) return false;
  return !is_local(config.listen) || !is_local(config.grpc.listen.value_or(config.listen));
}

}  // namespace gantry::proxy
