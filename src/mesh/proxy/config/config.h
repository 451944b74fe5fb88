// What a proxy is told: where it listens, whose name servers it asks, what it tells clients.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messaging_server/config.h"
#include "net/buffer_memory.h"
#include "net/endpoint.h"
#include "net/tls.h"
#include "proxy/config/sections.h"
#include "proxy/config/port_range.h"
#include "proxy/config/xds_config.h"
#include "pull_via_pop/config.h"
#include "remoting/server.h"
#include "route_config/mesh.h"

namespace gantry::proxy {

using route_config::Mesh;
using route_config::NameServers;

inline constexpr std::uint16_t kVipPortBelow = 2;  // how far below a broker's port its "VIP channel" is

struct Config {
  bool check_only = false;
  bool has_name_servers = false;  // They were given, and `mesh` does not hold the default.
  std::string mesh_file;  // read again when it changes; empty: `mesh` stays as it is
  Mesh mesh{{{"default", "127.0.0.1:9876"}}, {}};
  std::optional<XdsConfig> xds;  // replaces `mesh` and `mesh_file`
  net::Endpoint listen{"127.0.0.1", 8080};
  // What routes name in the brokers' place. None: the address at which each client reached us, which is right unless something
  // translates addresses between us.
  std::optional<net::Endpoint> advertised;
  // Brokers with a port of their own on the same host, by name: whatever comes there is for them. For clients that do not say in their
  // requests which broker they mean.
  std::map<std::string, std::uint16_t, std::less<>> broker_ports;
  std::optional<PortRange> broker_port_range;  // Gives every other broker a port.
  bool allows_equal_broker_names = false;
  bool keep_store_hosts = false;               // Leaves the brokers' addresses in messages and message IDs.
  // Consumer groups that brokers know by other names than clients do: these by those. No two have the same.
  std::map<std::string, std::string, std::less<>> consumer_groups;
  gantry::pull_via_pop::Config pull_via_pop;
  messaging_server::Config grpc;  // Its TLS settings are those below.
  std::string grpc_users_file;
  // Also listen at each port less 2, where Java clients before 4.5 send: their "VIP channel", which brokers have there.
  bool vip_channel = false;
  // Of this process: each connection is one.
  std::size_t open_files_max = std::numeric_limits<std::size_t>::max();
  // One connection carries what a client has under way with all brokers, a long poll for each queue among it.
  remoting::ServerLimits limits{.in_flight_max = 65'536};
  // Clients may come with TLS beside plain; its authority: that they must show a certificate of. Files that change are read again.
  std::optional<net::TlsFiles> tls;
  std::optional<bool> tls_required;           // Empty: only with a CA for clients' certificates.
  std::optional<net::TlsFiles> upstream_tls;  // to name servers and brokers, of all clusters
  std::optional<net::Endpoint> admin;         // where operators are answered; none: nowhere
  std::string stat_prefix = "gantry";         // as of Envoy's filter, in the names of its numbers
  AdminAccess admin_access;
  AclConfig acl;
  EndpointLimits endpoint_limits;
  std::uint32_t client_rate_max = 0;  // requests a second of one connection, what ends something aside; 0: any
  std::optional<AccessLogConfig> access_log;
  // Of a request that waits for no message; of one that does, this beside its own time. Clients have given up long before.
  std::chrono::milliseconds request_timeout{15'000};
  // How long a send waits while its replica set changes its master. Empty: it does not wait.
  std::optional<std::chrono::milliseconds> failover_hold;
  // After a broker was restarted. Clients tell brokers every 30 s of what groups they are, and we hear of a broker within 5 s.
  std::chrono::milliseconds members_known_after{45'000};
  // Of new queues: they ask for them every 30 s, and share them every 20 s. See routing/live_routes.h.
  std::chrono::milliseconds consumers_know_after{60'000};
  // A cluster whose name servers are silent for so long is away, and not just restarted or slow to be reached by a proxy that was.
  std::chrono::milliseconds away_after{10'000};
  // On SIGTERM, where there are other proxies: see proxy/downstream/draining.h. Zero: there are none.
  std::chrono::milliseconds keep_places{0};

  std::size_t buffer_bytes_max() const { return std::min(limits.memory_bytes_max, net::default_buffer_limit()); }
  bool requires_tls() const { return tls_required.value_or(tls && !tls->ca_file.empty()); }
  bool checks_access() const { return acl.is_required || (grpc.listen && !grpc.users.empty()); }
  bool checks_remoting() const { return acl.is_required || (checks_access() && !acl.is_disabled); }
  // The key with which the proxy asks brokers on its own behalf.
  std::optional<wire::Credentials> own_user() const {
    const auto named = grpc.users.find(grpc.metadata_user);
    if (acl.credentials || named == grpc.users.end()) return acl.credentials;
    return wire::Credentials{named->first, named->second, {}};
  }
};

}  // namespace gantry::proxy
