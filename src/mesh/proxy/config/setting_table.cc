#include "proxy/config/setting_table.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "base/parse_number.h"
#include "net/text_file.h"
#include "proxy/config/key_files.h"
#include "queueing/topic_names.h"

namespace gantry::proxy {
namespace {

using settings::Duration, settings::File, settings::Integer, settings::List, settings::Switch, settings::Text;
using settings::present, settings::store_in, settings::unless_empty;
using settings::store, settings::store_number, settings::store_parsed, settings::turn_on;
using Texts = std::vector<std::string>;

List subnets(std::vector<net::Subnet>& target) {
  const auto parse = [](const Texts& texts) -> Result<std::vector<net::Subnet>> {
    auto parsed = net::parse_subnets(texts);
    if (parsed && parsed->empty()) return fail(Errc::invalid_argument, "expected at least one address");
    return parsed;
  };
  return {store_parsed(target, parse), "CIDR", true};
}

Result<decltype(Config::broker_ports)> parse_broker_ports(const Texts& texts) {
  decltype(Config::broker_ports) ports;
  for (const std::string& text : texts) {
    const auto equals = text.rfind('=');
    std::uint16_t port = 0;
    if (equals == std::string::npos || equals == 0 || !parse_number(std::string_view(text).substr(equals + 1), port) ||
        port == 0)
      return fail(Errc::invalid_argument, "expected NAME=PORT, such as broker-a=8081, got \"{}\"", text);
    if (!ports.emplace(text.substr(0, equals), port).second)
      return fail(Errc::invalid_argument, "broker {} is given twice", text.substr(0, equals));
  }
  return ports;
}

Result<decltype(Config::consumer_groups)> parse_renamed_groups(const Texts& texts) {
  decltype(Config::consumer_groups) groups;
  std::set<std::string> others;
  for (const std::string& text : texts) {
    const auto equals = text.find('=');
    const std::string name = text.substr(0, equals), other = equals == std::string::npos ? "" : text.substr(equals + 1);
    if (!queueing::is_valid_group(name) || !queueing::is_valid_group(other) || name == other)
      return fail(Errc::invalid_argument, "expected GROUP=OTHER, such as billing=billing-canary, got \"{}\"", text);
    if (!groups.emplace(name, other).second) return fail(Errc::invalid_argument, "group {} is given twice", name);
    if (!others.insert(other).second)
      return fail(Errc::invalid_argument, "two groups are to be called {}, and would take each other's queues", other);
  }
  return groups;
}

Result<std::set<std::string, std::less<>>> parse_group_names(const Texts& texts) {
  for (const std::string& group : texts) {
    if (!queueing::is_valid_group(group))
      return fail(Errc::invalid_argument, "expected one consumer group's name, got {:?}", group);
  }
  return std::set<std::string, std::less<>>(texts.begin(), texts.end());
}

Result<std::int64_t> parse_invisible_ms(std::int64_t ms) {
  if (ms < 3'000 || ms > 3'600'000) return fail(Errc::invalid_argument, "expected 3s to 1h");
  return ms;
}

Result<std::chrono::milliseconds> parse_failover_hold(std::int64_t ms) {
  if (ms < 100 || ms > 10'000) return fail(Errc::invalid_argument, "expected 100ms to 10s, below the clients' timeout");
  return std::chrono::milliseconds(ms);
}

File key_file(Config& config, std::string& name, Result<void> (*load)(Config&)) {
  return {[&config, &name, load](const std::string& file) {
    name = file;
    return load(config);
  }};
}

settings::Table routing_settings(Config& c) {
  const auto set_name_servers = [&c](const std::string& addresses) -> Result<void> {
    c.mesh.clusters = {{"default", addresses}};
    c.has_name_servers = true;
    return {};
  };
  return {
      {.flag = "--namesrv",
       .help =
           "name servers of the cluster, host:port;host:port (default: 127.0.0.1:9876, or the clusters of --config)",
       .value = Text{unless_empty(set_name_servers)},
       .variable = "NAMESRV_ADDR"},
      {"--listen", "address for clients, as name server and as broker (port 0: any)",
       Text{store_parsed(c.listen, net::parse_listen_endpoint), net::to_string(c.listen)}},
      {"--advertise", "host:port advertised to clients (default: the address they connected to)",
       Text{unless_empty(
           store_parsed(c.advertised, [](const std::string& text) { return net::parse_endpoint(text); }))}},
      {"--broker-port", "NAME=PORT: dedicated port per broker, for Go, mqadmin, Java 5.0.0 and older Java 4.x",
       List{store_parsed(c.broker_ports, parse_broker_ports)}},
      {"--broker-ports", "FROM-TO: give every discovered broker a dedicated port from this range",
       Text{unless_empty(store_parsed(c.broker_port_range, parse_port_range))}},
      {"--keep-store-hosts", "leave broker addresses in messages and message IDs; clients may bypass the proxy",
       Switch{turn_on(c.keep_store_hosts)}},
      {"--vip-channel", "also listen on each port minus 2, for Java clients before 4.5",
       Switch{turn_on(c.vip_channel)}},
      {"--failover-hold", "how long a send waits for a new master; use 2s if clients wait for 3s (default: off)",
       Duration{store_parsed(c.failover_hold, parse_failover_hold)}},
      {"--consumer-group", "GROUP=OTHER: rename a consumer group, so that a canary gets every message",
       List{store_parsed(c.consumer_groups, parse_renamed_groups)}},
      {"--config", "routes in Gantry's or Envoy's YAML; reloaded when they change", File{store(c.mesh_file)}},
      {"--allow-equal-broker-names", "accept clusters whose brokers share a name; only one of those is served",
       Switch{turn_on(c.allows_equal_broker_names)}},
      {"--check", "validate the configuration and exit", Switch{turn_on(c.check_only)}},
  };
}

settings::Table access_settings(Config& c) {
  return {
      {"--admin-listen", "address of the dashboard and admin API",
       Text{unless_empty(store_parsed(c.admin, net::parse_listen_endpoint))}},
      {"--admin-drain-from",
       "addresses that may drain without a token (default: 127.0.0.1 and ::1, unless a token is set)",
       subnets(c.admin_access.drain_from)},
      {"--admin-token-file", "file with a bearer token that may drain", File{store(c.admin_access.token_file)}},
      {"--proxy-protocol-from", "load balancers that may send a PROXY protocol header (v1 or v2)",
       subnets(c.limits.proxy_protocol_from)},
      {"--buffer-mib-max", "MiB of buffered requests and responses; at most half of the container's limit is used",
       Integer{[&c](std::int32_t mib) { c.limits.memory_bytes_max = static_cast<std::size_t>(mib) << 20; }, 32, 1'024,
               1'024}},
      {"--connections-max", "maximum client connections",
       Integer{store_number(c.limits.connections_max), 1, 1'000'000, c.limits.connections_max}},
      {"--client-rate", "requests per second per connection; more get SYSTEM_BUSY (default: no limit)",
       Integer{store_number(c.client_rate_max), 1, 10'000'000}},
      {"--linger", "seconds to drain clients to other proxies on SIGTERM; use 35 (default: off)",
       Integer{[&c](std::int32_t seconds) { c.keep_places = std::chrono::seconds(seconds); }, 0, 600}},
      {"--access-log", "JSON access log file; - for standard output",
       File{store_in(c.access_log, &AccessLogConfig::file)}},
      {.flag = "--access-log-one-in",
       .help = "log one request in N",
       .value = Integer{[&c](std::int32_t count) { present(c.access_log).one_in = count; }, 1, 1'000'000'000},
       .needs = "--access-log"},
  };
}

settings::Table acl_settings(Config& config) {
  auto& c = config.acl;
  const auto read_identities = [](const std::string& file) -> Result<authorization::Identities> {
    const auto text = net::read_text_file(file);
    if (!text) return std::unexpected(text.error());
    auto identities = authorization::Identities::parse(*text);
    if (!identities) return std::unexpected(in_context(file, identities.error()));
    return identities;
  };
  const auto parse_interval = [](std::int64_t ms) -> Result<std::chrono::milliseconds> {
    if (ms < 1'000 || ms > 86'400'000) return fail(Errc::invalid_argument, "expected 1s to 24h");
    return std::chrono::milliseconds(ms);
  };
  return {
      {"--acl",
       "check all clients against the ACL 2.0 users and policies that the brokers store; --acl=false serves brokers "
       "that do not check their users",
       Switch{turn_on(c.is_required), turn_on(c.is_disabled)}},
      {"--acl-credentials",
       "file with the proxy's own ACCESS_KEY:SECRET_KEY, a super user, for brokers that authenticate",
       key_file(config, c.credentials_file, load_own_key)},
      {.flag = "--acl-identities",
       .help = "file of SPIFFE_ID USER lines; the identity in the PROXY header replaces a client's key",
       .value = File{store_parsed(c.identities, read_identities)},
       .needs = "--acl"},
      {"--acl-refresh", "interval at which users and policies are read",
       Duration{store_parsed(c.refresh, parse_interval), "10s"}},
      {"--acl-max-age", "deny requests if users and policies could not be read for this long",
       Duration{store_parsed(c.max_age, parse_interval), "5m"}},
  };
}

settings::Table pull_via_pop_settings(Config& config) {
  auto& c = config.pull_via_pop;
  return {
      {"--pull-via-pop", "serve this group's pull and push consumers from POP, unless it is pulling; repeatable",
       List{store_parsed(c.groups, parse_group_names), "GROUP"}},
      {"--pull-via-pop-orderly", "keep the order within each queue for this converted group; repeatable",
       List{store_parsed(c.orderly_groups, parse_group_names), "GROUP"}},
      {"--pull-via-pop-unordered", "declare that this group's pull consumers need no order; repeatable",
       List{store_parsed(c.unordered_groups, parse_group_names), "GROUP"}},
      {"--pull-via-pop-credentials", "file of ACCESS_KEY:SECRET_KEY lines, for converted consumers that sign requests",
       key_file(config, c.users_file, load_consumer_keys)},
      {"--pull-via-pop-invisible", "time until a failed proxy's messages are redelivered (default: 30s)",
       Duration{store_parsed(c.settings.invisible_ms, parse_invisible_ms)}},
      {"--pull-via-pop-concurrency", "messages that one converted consumer processes at once (default: detected)",
       Integer{store_number(c.settings.concurrency), 1, 10'000}},
  };
}

settings::Table grpc_settings(Config& config) {
  auto& c = config.grpc;
  settings::Table table{
      {"--grpc-listen", "address for RocketMQ 5's gRPC clients, plaintext and TLS (default: off)",
       Text{unless_empty(store_parsed(c.listen, net::parse_listen_endpoint))}},
      {"--grpc-credentials",
       "file of ACCESS_KEY:SECRET_KEY lines; makes all clients sign, or with --acl=false only gRPC clients, and "
       "applies stored policies",
       key_file(config, config.grpc_users_file, load_grpc_keys)},
      {"--grpc-metadata-user", "the one of them that reads settings, users and policies", Text{store(c.metadata_user)}},
      {"--grpc-lease", "how long a push consumer's message stays invisible after each renewal (default: 1m)",
       Duration{store_parsed(c.lease_ms, parse_invisible_ms)}},
      {"--grpc-hold-max", "how long a push consumer's message is renewed (default: 3h)",
       Duration{store_parsed(c.hold_ms_max, messaging_server::parse_time_limit_ms)}},
      {"--grpc-client-timeout", "silence after which a client is gone and its messages are released (default: 50s)",
       Duration{store_parsed(c.client_timeout_ms, messaging_server::parse_time_limit_ms)}},
      {"--grpc-invisible", "fixed time until a push consumer's message is redelivered, without renewal",
       Duration{store_parsed(c.invisible_ms, parse_invisible_ms)}},
      {"--grpc-keep-messages", "neither renew nor release a push consumer's messages",
       Switch{turn_on(c.keeps_messages)}},
      {"--grpc-strict", "apply the limits of Apache's proxy, and reject unknown topics", Switch{turn_on(c.is_strict)}},
      {"--grpc-message-bytes-max", "maximum message body size, up to 15mb", settings::size_of(c.body_bytes_max)},
      {"--grpc-namespaces",
       "map a client's namespace to NAMESPACE%name; --grpc-namespaces=false ignores it (default: reject the client)",
       Switch{turn_on(c.maps_namespaces), turn_on(c.ignores_namespaces)}},
      {"--grpc-unordered", "let this new group read a FIFO topic out of order; repeatable",
       List{settings::store_list(c.unordered_groups), "GROUP"}},
  };
  for (settings::Setting& setting : table | std::views::drop(1)) setting.needs = "--grpc-listen";
  return table;
}

settings::Table tls_settings(Config& c) {
  using Files = net::TlsFiles;
  return {
      {.flag = "--tls-cert",
       .help = "server certificate (PEM); plaintext is still accepted without --tls-ca",
       .value = File{store_in(c.tls, &Files::certificate_file)},
       .needs = "--tls-key"},
      {.flag = "--tls-key",
       .help = "PEM key of the certificate",
       .value = File{store_in(c.tls, &Files::key_file)},
       .needs = "--tls-cert"},
      {.flag = "--tls-ca",
       .help = "CA certificate used to verify TLS clients (mTLS)",
       .value = File{store_in(c.tls, &Files::ca_file)},
       .needs = "--tls-cert"},
      {"--tls-required", "reject plaintext clients (default: with --tls-ca); --tls-required=false accepts them",
       Switch{[&c] { c.tls_required = true; }, [&c] { c.tls_required = false; }}},
      {"--upstream-tls", "TLS to name servers and brokers", Switch{[&c] { present(c.upstream_tls); }}},
      {"--upstream-tls-ca", "CA certificate used to verify upstream servers (default: system CAs)",
       File{store_in(c.upstream_tls, &Files::ca_file)}},
      {.flag = "--upstream-tls-cert",
       .help = "client certificate (PEM) for upstream servers",
       .value = File{store_in(c.upstream_tls, &Files::certificate_file)},
       .needs = "--upstream-tls-key"},
      {.flag = "--upstream-tls-key",
       .help = "PEM key of --upstream-tls-cert",
       .value = File{store_in(c.upstream_tls, &Files::key_file)},
       .needs = "--upstream-tls-cert"},
      {"--upstream-tls-insecure", "skip upstream certificate verification (for testing)",
       Switch{[&c] { present(c.upstream_tls).verify_peer = false; }}},
  };
}

settings::Table xds_settings(Config& c) {
  const XdsConfig defaults;
  const auto set_servers = [&c](const std::string& text) -> Result<void> {
    if (const auto servers = net::parse_endpoints(text); !servers)
      return fail(Errc::invalid_argument, "expected host:port;host:port: {}", servers.error().message);
    return store(present(c.xds).servers)(text);
  };
  const auto set_idle_timeout = [&c](std::int64_t ms) -> Result<void> {
    if (ms < 1'000) return fail(Errc::invalid_argument, "expected at least 1s, got {}ms", ms);
    present(c.xds).idle_timeout_ms = ms;
    return {};
  };
  const auto tls_file = [&c](std::string net::TlsFiles::* member) {
    return File{[&c, member](const std::string& file) { return store_in(present(c.xds).tls, member)(file); }};
  };
  settings::Table table{
      {"--xds", "xDS control planes, host:port;host:port, in place of name servers", Text{set_servers}, "xds.servers"},
      {"--xds-node-id", "node ID sent to the control plane (default: the host name)",
       Text{store_in(c.xds, &XdsConfig::node_id)}, "xds.node_id"},
      {"--xds-node-cluster", "node cluster sent to the control plane",
       Text{store_in(c.xds, &XdsConfig::node_cluster), defaults.node_cluster}, "xds.node_cluster"},
      {"--xds-protocol", "auto tries delta, then state of the world (sotw)",
       Text{store_in(c.xds, &XdsConfig::protocol), defaults.protocol, {"auto", "delta", "sotw"}}, "xds.protocol"},
      {"--xds-idle-timeout", "unsubscribe from a topic that is unused this long",
       Duration{set_idle_timeout, fmt::format("{}m", defaults.idle_timeout_ms / 60'000)}, "xds.idle_timeout"},
      {"--xds-topics-max", "maximum subscribed topics",
       Integer{[&c](std::int32_t count) { present(c.xds).topics_max = count; }, 1, 10'000'000, defaults.topics_max},
       "xds.topics_max"},
      {"--xds-tls", "TLS to the control plane", Switch{[&c] { present(present(c.xds).tls); }}},
      {"--xds-tls-ca", "CA certificate used to verify the control plane (default: system CAs)",
       tls_file(&net::TlsFiles::ca_file), "xds.tls.ca"},
      {"--xds-tls-cert", "client certificate (PEM) for the control plane", tls_file(&net::TlsFiles::certificate_file),
       "xds.tls.cert"},
      {"--xds-tls-key", "PEM key of --xds-tls-cert", tls_file(&net::TlsFiles::key_file), "xds.tls.key"},
  };
  table.front().excludes = "--config";
  for (settings::Setting& setting : table | std::views::drop(1)) setting.needs = "--xds";
  return table;
}

}  // namespace

settings::Table settings_of(Config& config) {
  settings::Table table;
  for (const auto section : {routing_settings, access_settings, acl_settings, pull_via_pop_settings, grpc_settings,
                             tls_settings, xds_settings})
    std::ranges::move(section(config), std::back_inserter(table));
  table.push_back({"--stat-prefix", "prefix of the Envoy-compatible statistics",
                   Text{store(config.stat_prefix), config.stat_prefix}});
  return table;
}

}  // namespace gantry::proxy
