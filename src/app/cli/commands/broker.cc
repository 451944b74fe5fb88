// gantry broker: the options of the embedded name server and broker.
#include <spdlog/spdlog.h>

#include "broker/command.h"
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/subnet_option.h"
#include "cli/user_file.h"
#include "cli/values.h"
#include "net/endpoint.h"

namespace gantry::cli {
namespace {

struct BrokerOptions {
  std::string namesrv_listen = "127.0.0.1:9876";
  std::string listen = "127.0.0.1:10911";
  std::string grpc_listen;
  std::string data;
  std::string flush = "async";
  std::string advertise;
  std::string cluster = "DefaultCluster";
  std::string name = "broker-a";
  bool no_auto_create = false;
  std::vector<std::string> users;
  std::vector<std::string> user_files;
  std::string tls_certificate;
  std::string tls_key;
  std::string tls_ca;
  std::chrono::microseconds retention{};
  std::chrono::microseconds grpc_lease{}, grpc_hold_max{}, grpc_client_timeout{};
  broker::Config config;  // its limits are filled as they stand; the rest in to_config
};

Result<broker::Config> to_config(const BrokerOptions& options) {
  broker::Config config = options.config;
  config.retention_ms = options.retention.count() / 1000;
  for (const auto& [name, time, ms] : {std::tuple("--grpc-lease", options.grpc_lease, &config.grpc.lease_ms),
      std::tuple("--grpc-hold-max", options.grpc_hold_max, &config.grpc.hold_ms_max),
      std::tuple("--grpc-client-timeout", options.grpc_client_timeout, &config.grpc.client_timeout_ms)}) {
    const auto valid = messaging_server::parse_time_limit_ms(time.count() / 1000);
    if (!valid) return std::unexpected(in_context(name, valid.error()));
    *ms = *valid;
  }
  auto namesrv = net::parse_listen_endpoint(options.namesrv_listen);
  if (!namesrv) return std::unexpected(in_context("--namesrv-listen", namesrv.error()));
  auto listen = net::parse_listen_endpoint(options.listen);
  if (!listen) return std::unexpected(in_context("--listen", listen.error()));
  config.namesrv_host = namesrv->host;
  config.namesrv_port = namesrv->port;
  config.host = listen->host;
  config.port = listen->port;
  if (auto set = broker::set_advertised_address(config, options.advertise); !set) return std::unexpected(set.error());
  if (auto set = broker::set_grpc_address(config, options.grpc_listen); !set) return std::unexpected(set.error());
  config.data_directory = options.data;
  config.flush = options.flush == "sync" ? store::Flush::sync : store::Flush::async;
  config.cluster_name = options.cluster;
  config.broker_name = options.name;
  config.auto_create_topics = config.auto_create_groups = !options.no_auto_create;
  auto users = read_users(options.users, options.user_files);
  if (!users) return std::unexpected(users.error());
  for (wire::Credentials& keys : *users) {
    broker::User user;
    user.access_key = std::move(keys.access_key);
    user.secret_key = std::move(keys.secret_key);
    user.admin = config.users.empty();  // the first is the administrator
    config.users.push_back(std::move(user));
  }
  if (!options.tls_certificate.empty()) {
    net::TlsFiles files;
    files.certificate_file = options.tls_certificate;
    files.key_file = options.tls_key;
    files.ca_file = options.tls_ca;
    auto tls = net::TlsContext::server(files);
    if (!tls) return std::unexpected(tls.error());
    config.tls = std::move(*tls);
    config.grpc.tls = files;
  }
  return config;
}

std::string size_text(std::uint64_t bytes) {
  if (bytes == 0 || bytes % 1024 != 0) return fmt::format("{}", bytes);
  return bytes % (1024 * 1024) == 0 ? fmt::format("{}mb", bytes >> 20) : fmt::format("{}kb", bytes >> 10);
}

void add_limits(CLI::App& command, BrokerOptions& options) {
  const auto size = [&command](const std::string& name, auto& value, const std::string& description) {
    command.add_option(name, value, fmt::format("{} (default: {})", description, size_text(value)))
        ->transform(CLI::AsSizeValue(/*kb_is_1000=*/false).description(""))
        ->type_name("SIZE")
        ->group("Limits");
  };
  const auto count = [&command](const std::string& name, auto& value, const std::string& description) {
    command.add_option(name, value, fmt::format("{} (default: {})", description, value))
        ->check(CLI::Range(std::size_t{1}, std::size_t{10'000'000}).description(""))
        ->type_name("COUNT")
        ->group("Limits");
  };
  options.retention = std::chrono::milliseconds(options.config.retention_ms);
  add_duration(command, "--retention", options.retention, "delete messages older than this; 0s: never (default: 72h)")
      ->group("Limits");
  size("--retention-bytes", options.config.retention_bytes, "delete the oldest messages above this size; 0: no limit");
  size("--message-bytes-max", options.config.message_bytes_max, "maximum message body size");
  remoting::ServerLimits& limits = options.config.limits;
  size("--frame-bytes-max", limits.frame.frame_bytes_max, "maximum request size");
  size("--header-bytes-max", limits.frame.header_bytes_max, "maximum request header size");
  count("--connections-max", limits.connections_max, "maximum client connections");
  count("--in-flight-max", limits.in_flight_max, "maximum requests in flight per connection");
  count("--held-requests-max", options.config.held_requests_max, "maximum waiting long polls (pull and POP)");
}

void add_grpc_times(CLI::App& command, BrokerOptions& options) {
  const messaging_server::Config& defaults = options.config.grpc;
  options.grpc_lease = std::chrono::milliseconds(defaults.lease_ms);
  options.grpc_hold_max = std::chrono::milliseconds(defaults.hold_ms_max);
  options.grpc_client_timeout = std::chrono::milliseconds(defaults.client_timeout_ms);
  add_duration(command, "--grpc-lease", options.grpc_lease,
               "how long a push consumer's message stays invisible after each renewal (default: 1m)");
  add_duration(command, "--grpc-hold-max", options.grpc_hold_max, "how long a push consumer's message is renewed (default: 3h)");
  add_duration(command, "--grpc-client-timeout", options.grpc_client_timeout,
               "silence after which a gRPC client is gone and its messages are released (default: 50s)");
}

}  // namespace

void declare_broker(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<BrokerOptions>();
  command.add_option("--namesrv-listen", options->namesrv_listen, "address of the name server (port 0: any)")
      ->capture_default_str();
  command.add_option("--listen", options->listen, "address of the broker (port 0: any)")->capture_default_str();
  command.add_option("--grpc-listen", options->grpc_listen,
                     "address for RocketMQ 5's gRPC clients, or off (default: port 8081 of --listen, if it is free)");
  command.add_flag("--grpc-namespaces", options->config.grpc.maps_namespaces,
                   "map a gRPC client's namespace to NAMESPACE%name");
  add_grpc_times(command, *options);
  command.add_option("--advertise", options->advertise, "HOST[:PORT] advertised to clients (default: the listen address)");
  command.add_option("--data", options->data, "data directory (default: the user's state directory)");
  command.add_option("--flush", options->flush, "acknowledge after the write (async) or after fsync (sync)")
      ->check(CLI::IsMember({"async", "sync"}))
      ->capture_default_str();
  command.add_option("--cluster", options->cluster, "cluster name")->capture_default_str();
  command.add_option("--name", options->name, "broker name")->capture_default_str();
  command.add_flag("--no-auto-create", options->no_auto_create, "do not create topics and groups automatically");
  command.add_option("--user", options->users,
                     "ACCESS_KEY:SECRET_KEY of an ACL user; repeatable; the first is the administrator");
  add_user_file_option(command, options->user_files);
  auto* certificate = add_file(command, "--tls-cert", options->tls_certificate,
                               "server certificate (PEM); plaintext is still accepted");
  certificate->needs(
      add_file(command, "--tls-key", options->tls_key, "PEM key of the certificate")->needs(certificate));
  add_file(command, "--tls-ca", options->tls_ca, "CA certificate used to verify TLS clients (mTLS)")
      ->needs(certificate);
  add_proxy_protocol(command, options->config.limits.proxy_protocol_from);
  add_limits(command, *options);
  command.callback([options, &invocation] {
    invocation.run = [options] {
      auto config = to_config(*options);
      if (!config) return report(config.error());
      return broker::run_broker(*config);
    };
  });
}

}  // namespace gantry::cli
