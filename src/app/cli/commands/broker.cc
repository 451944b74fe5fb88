// gantry broker: the options of the embedded name server and broker.
#include "broker/command.h"
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/setting_options.h"
#include "cli/user_file.h"
#include "net/endpoint.h"
#include "net/subnet.h"

namespace gantry::cli {
namespace {

// The settings that become part of `config` only together with others.
struct BrokerOptions {
  broker::Config config;
  std::string advertise;
  std::string grpc_listen;
  std::vector<std::string> users;
  std::vector<std::string> user_files;
};

// The first is the administrator.
std::vector<broker::User> broker_users(const std::vector<wire::Credentials>& keys) {
  std::vector<broker::User> users;
  for (const wire::Credentials& key : keys) users.push_back({key.access_key, key.secret_key, users.empty()});
  return users;
}

Result<broker::Config> to_config(const BrokerOptions& options) {
  broker::Config config = options.config;
  if (auto set = broker::set_advertised_address(config, options.advertise); !set) return std::unexpected(set.error());
  const std::string grpc_listen =
      config.is_fixture && options.grpc_listen.empty() ? net::to_string(net::Endpoint{config.host, 0}) : options.grpc_listen;
  if (auto set = broker::set_grpc_address(config, grpc_listen); !set) return std::unexpected(set.error());
  auto users = read_users(options.users, options.user_files);
  if (!users) return std::unexpected(users.error());
  config.users = broker_users(*users);
  if (!options.user_files.empty()) {
    auto changed = watch_user_files({users->begin(), users->begin() + std::ssize(options.users)}, options.user_files);
    config.changed_users = [changed] { return changed().transform(broker_users); };
  }
  if (config.grpc.tls) {
    auto tls = net::TlsContext::server(*config.grpc.tls);
    if (!tls) return std::unexpected(tls.error());
    config.tls = std::move(*tls);
    config.grpc.tls_required = !config.grpc.tls->ca_file.empty();
  }
  return config;
}

settings::Text listen_address(std::string& host, std::uint16_t& port) {
  const auto set = [&host, &port](const std::string& text) -> Result<void> {
    const auto at = net::parse_listen_endpoint(text);
    if (!at) return std::unexpected(at.error());
    host = at->host;
    port = at->port;
    return {};
  };
  return {set, net::to_string(net::Endpoint{host, port})};
}

settings::Table broker_settings(BrokerOptions& options) {
  using namespace settings;
  broker::Config& c = options.config;
  const auto parse_flush = [](const std::string& text) -> Result<store::Flush> {
    return text == "sync" ? store::Flush::sync : store::Flush::async;
  };
  const auto parse_subnets = [](const std::vector<std::string>& texts) -> Result<std::vector<net::Subnet>> {
    auto subnets = net::parse_subnets(texts);
    if (subnets && subnets->empty()) return fail(Errc::invalid_argument, "expected at least one address");
    return subnets;
  };
  const auto grpc_time = [](std::int64_t& ms, const char* shown) {
    return Duration{store_parsed(ms, messaging_server::parse_time_limit_ms), shown};
  };
  const auto tls_file = [&c](std::string net::TlsFiles::* member) { return File{store_in(c.grpc.tls, member)}; };
  const auto parse_topics = [](const std::vector<std::string>& texts) -> Result<std::vector<broker::InitialTopic>> {
    std::vector<broker::InitialTopic> topics;
    for (const std::string& text : texts) {
      auto topic = broker::parse_initial_topic(text);
      if (!topic) return std::unexpected(topic.error());
      topics.push_back(std::move(*topic));
    }
    return topics;
  };
  const auto become_fixture = [&c] {
    c.is_fixture = true;
    c.port = c.namesrv_port = 0;
    c.flush = store::Flush::async;
  };
  return {
      // Settings are applied in this order, so the addresses and --flush below override its values.
      {"--fixture", "for tests: use free ports and temporary data, print the addresses, and stop when stdin closes",
       Switch{become_fixture}},
      {"--topic", "create this topic at the start; repeatable", List{store_parsed(c.initial_topics, parse_topics), "NAME[:TYPE]"}},
      {"--namesrv-listen", "address of the name server (port 0: any)", listen_address(c.namesrv_host, c.namesrv_port)},
      {"--listen", "address of the broker (port 0: any)", listen_address(c.host, c.port)},
      {"--vip-channel", "also listen on the broker's port minus 2 (default: with port 10911, if 10909 is free)",
       Switch{[&c] { c.vip_channel = true; }}},
      {"--no-vip-channel", "do not listen on port 10909", Switch{[&c] { c.vip_channel = false; }}},
      {"--grpc-listen", "address for RocketMQ 5's gRPC clients, or off (default: port 8081 of --listen, if it is free)",
       text_of(options.grpc_listen)},
      {"--grpc-namespaces", "map a gRPC client's namespace to NAMESPACE%name", toggle(c.grpc.maps_namespaces)},
      {"--grpc-strict", "apply the limits of Apache's proxy, and reject unknown topics", toggle(c.grpc.is_strict)},
      {"--grpc-lease", "how long a push consumer's message stays invisible after each renewal",
       grpc_time(c.grpc.lease_ms, "1m")},
      {"--grpc-hold-max", "how long a push consumer's message is renewed", grpc_time(c.grpc.hold_ms_max, "3h")},
      {"--grpc-client-timeout", "silence after which a gRPC client is gone and its messages are released",
       grpc_time(c.grpc.client_timeout_ms, "50s")},
      {"--advertise", "HOST[:PORT] advertised to clients (default: the listen address)", text_of(options.advertise)},
      {"--data", "data directory (default: the user's state directory)", text_of(c.data_directory)},
      {"--flush", "acknowledge after fsync (sync), or after the write (async; the default of --fixture)",
       Text{store_parsed(c.flush, parse_flush), "sync", {"async", "sync"}}},
      {"--cluster", "cluster name", text_of(c.cluster_name)},
      {"--name", "broker name", text_of(c.broker_name)},
      {"--no-auto-create", "do not create topics and groups automatically",
       Switch{[&c] { c.auto_create_topics = c.auto_create_groups = false; }}},
      {"--user", "ACCESS_KEY:SECRET_KEY of an ACL user; repeatable; the first is the administrator",
       List{store_list(options.users)}},
      user_file_setting(options.user_files),
      {.flag = "--tls-cert",
       .help = "server certificate (PEM); without --tls-ca, plaintext is still accepted",
       .value = tls_file(&net::TlsFiles::certificate_file),
       .needs = "--tls-key"},
      {.flag = "--tls-key",
       .help = "PEM key of the certificate",
       .value = tls_file(&net::TlsFiles::key_file),
       .needs = "--tls-cert"},
      {.flag = "--tls-ca",
       .help = "CA certificate used to verify clients; requires mTLS on every port",
       .value = tls_file(&net::TlsFiles::ca_file),
       .needs = "--tls-cert"},
      {"--proxy-protocol-from", "load balancers that may send a PROXY protocol header (v1 or v2)",
       List{store_parsed(c.limits.proxy_protocol_from, parse_subnets), "CIDR", true}},
  };
}

settings::Table broker_limits(broker::Config& c) {
  using namespace settings;
  constexpr std::int64_t kCountMax = 10'000'000;
  Table table{
      {"--retention", "delete messages older than this; 0s: never",
       Duration{store_parsed(c.retention_ms, [](std::int64_t ms) -> Result<std::int64_t> { return ms; }), "72h"}},
      {"--retention-bytes", "delete the oldest messages above this size; 0: no limit", size_of(c.retention_bytes)},
      {"--message-bytes-max", "maximum message body size", size_of(c.message_bytes_max)},
      {"--frame-bytes-max", "maximum request size", size_of(c.limits.frame.frame_bytes_max)},
      {"--header-bytes-max", "maximum request header size", size_of(c.limits.frame.header_bytes_max)},
      {"--buffer-mib-max", "MiB of buffered requests and responses; at most half of the container's limit is used",
       settings::Integer{[&c](std::int32_t mib) { c.limits.memory_bytes_max = static_cast<std::size_t>(mib) << 20; },
               32, 1'024, 1'024}},
      {"--connections-max", "maximum client connections", count_of(c.limits.connections_max, 1, kCountMax)},
      {"--in-flight-max", "maximum requests in flight per connection", count_of(c.limits.in_flight_max, 1, kCountMax)},
      {"--held-requests-max", "maximum waiting long polls (pull and POP)", count_of(c.held_requests_max, 1, kCountMax)},
  };
  for (Setting& setting : table) setting.group = "Limits";
  return table;
}

}  // namespace

void declare_broker(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<BrokerOptions>();
  options->config.flush = store::Flush::sync;
  add_settings(command, broker_settings(*options));
  add_settings(command, broker_limits(options->config));
  command.callback([options, &invocation] {
    invocation.run = [options] {
      auto config = to_config(*options);
      if (!config) return report(config.error());
      return broker::run_broker(*config);
    };
  });
}

}  // namespace gantry::cli
