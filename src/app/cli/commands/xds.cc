// gantry xds: the options of the xDS control plane.
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/setting_options.h"
#include "xds_server/control_plane.h"

namespace gantry::cli {
namespace {

struct ControlPlaneOptions {
  xds_server::Config config{.listen = {"127.0.0.1", 18000}};
  bool check = false;
};

int run_xds(ControlPlaneOptions options) {
  xds_server::Config& config = options.config;
  if (config.clusters.empty() && config.routes_file.empty()) config.clusters = {{"default", "127.0.0.1:9876"}};
  if (config.upstream_tls) config.upstream_tls->advice = "name its CA certificate with --upstream-tls-ca";
  if (options.check) {
    if (const auto checked = xds_server::check_control_plane(config); !checked) return report(checked.error());
    fmt::print("ok\n");
    return kDone;
  }
  const auto exit_code = xds_server::run_control_plane(config);
  return exit_code ? *exit_code : report(exit_code.error());
}

settings::Table control_plane_settings(ControlPlaneOptions& options) {
  using namespace settings;
  using Files = net::TlsFiles;
  xds_server::Config& c = options.config;
  const auto parse_cluster = [](const std::string& addresses) -> Result<std::vector<route_config::NameServers>> {
    return std::vector<route_config::NameServers>{{"default", addresses}};
  };
  const auto parse_interval = [](std::int64_t ms) -> Result<std::chrono::milliseconds> {
    if (ms < 10 || ms > 60'000) return fail(Errc::invalid_argument, "expected 10ms to 1m");
    return std::chrono::milliseconds(ms);
  };
  const auto needing = [](Setting setting, std::string_view flag) {
    setting.needs = flag;
    return setting;
  };
  return {
      {.flag = "-n,--namesrv",
       .help = "name servers, host:port;host:port (default: 127.0.0.1:9876, or the clusters of --config)",
       .value = Text{unless_empty(store_parsed(c.clusters, parse_cluster))},
       .variable = "NAMESRV_ADDR"},
      {"--listen", "gRPC address for proxies (port 0: any)",
       Text{store_parsed(c.listen, net::parse_listen_endpoint), net::to_string(c.listen)}},
      {"--admin-listen", "address of health checks, metrics and the list of proxies",
       Text{unless_empty(store_parsed(c.admin, net::parse_listen_endpoint))}},
      {"--config", "YAML file of clusters and routes; reloaded when it changes", File{settings::store(c.routes_file)}},
      {"--allow-equal-broker-names", "accept clusters whose brokers share a name; only one of those is served",
       toggle(c.allows_equal_broker_names)},
      {"--check", "validate the configuration and exit", toggle(options.check)},
      {"--poll-interval", "pause between name server polls",
       Duration{store_parsed(c.poll_interval, parse_interval), "1s"}},
      {"--poll-topics", "maximum topics per poll; more take turns", count_of(c.poll_topics, 1, 1'000'000)},
      {"--connections-max", "maximum proxy connections", count_of(c.connections_max, 1, 1'000'000)},
      needing({"--tls-cert", "server certificate (PEM); enables TLS", File{store_in(c.tls, &Files::certificate_file)}},
              "--tls-key"),
      needing({"--tls-key", "PEM key of --tls-cert", File{store_in(c.tls, &Files::key_file)}}, "--tls-cert"),
      needing({"--tls-client-ca", "CA certificate used to verify proxies (enables mTLS)",
               File{store_in(c.tls, &Files::ca_file)}},
              "--tls-cert"),
      {"--upstream-tls", "TLS to name servers and brokers", Switch{[&c] { present(c.upstream_tls); }}},
      {"--upstream-tls-ca", "CA certificate used to verify them (default: system CAs)",
       File{store_in(c.upstream_tls, &Files::ca_file)}},
      needing(
          {"--upstream-tls-cert", "client certificate (PEM)", File{store_in(c.upstream_tls, &Files::certificate_file)}},
          "--upstream-tls-key"),
      needing(
          {"--upstream-tls-key", "PEM key of --upstream-tls-cert", File{store_in(c.upstream_tls, &Files::key_file)}},
          "--upstream-tls-cert"),
      {"--upstream-tls-insecure", "skip upstream certificate verification (for testing)",
       Switch{[&c] { present(c.upstream_tls).verify_peer = false; }}},
  };
}

}  // namespace

void declare_control_plane(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<ControlPlaneOptions>();
  add_settings(command, control_plane_settings(*options));
  command.callback([options, &invocation] { invocation.run = [options] { return run_xds(*options); }; });
}

}  // namespace gantry::cli
