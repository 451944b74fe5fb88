#include <spdlog/spdlog.h>

#include <set>

#include "net/text_file.h"
#include "proxy/config/setting_table.h"
#include "route_config/mesh_file.h"
#include "settings/from_yaml.h"

namespace gantry::proxy {
namespace {

// Does nothing unless the file has an `xds` section. The reader of clusters and routes handles other files.
Result<void> read_xds_file(Config& config) {
  const auto text = net::read_text_file(config.mesh_file);
  if (!text) return {};
  const auto parsed = yaml::read_documents(*text, config.mesh_file);
  if (parsed.documents.empty() || parsed.documents.front().find("xds") == nullptr) return {};
  if (!parsed.problems.empty()) return std::unexpected(yaml::to_error(parsed.problems));

  yaml::Reading reading(config.mesh_file);
  if (parsed.documents.size() > 1) reading.problem(parsed.documents[1].line, "expected one document, got more");
  XdsConfig& xds = config.xds.emplace();
  for (const yaml::Entry& entry : parsed.documents.front().entries) {
    const yaml::Reading::Scope scope(reading, entry.key);
    if (entry.key == "xds") {
      // YAML reads a bare "tls:" as null, which must not mean plaintext.
      if (entry.value.find("tls") != nullptr) xds.tls.emplace();
      settings::read_section(settings_of(config), entry.key, reading, entry.value);
      const yaml::Reading::Scope servers(reading, "servers");
      if (xds.servers.empty() && reading.problems().empty())
        reading.problem(entry.value.line, "expected a value, got nothing");
    } else if (entry.key == "pullViaPop") {
      std::vector<std::string> groups;
      route_config::consumer_groups()(reading, entry.value, groups);
      config.pull_via_pop.groups.insert(groups.begin(), groups.end());
    } else {
      reading.problem(entry.line,
                      "expected only xds and pullViaPop; give clusters and routes to `gantry xds --config`");
    }
  }
  if (!reading.problems().empty()) return std::unexpected(yaml::to_error(reading.problems()));
  return {};
}

Result<void> choose_discovery(Config& config) {
  if (!config.mesh_file.empty()) {
    // A truncated file must not fall back to this machine's name server.
    if (!config.has_name_servers) config.mesh.clusters.clear();
    if (auto read = read_xds_file(config); !read) return read;
  }
  if (!config.xds) return {};
  // Not an error, because sidecars often inherit NAMESRV_ADDR from their application.
  if (config.has_name_servers) spdlog::warn("proxy: --namesrv and NAMESRV_ADDR are ignored with xDS");
  config.mesh_file.clear();
  config.mesh.clusters.clear();
  if (!config.xds->tls) return {};
  const auto tls = net::TlsContext::client(*config.xds->tls);
  return tls ? Result<void>() : std::unexpected(in_context("xDS", tls.error()));
}

// A request that is meant for one broker must not reach another.
Result<void> check_ports(const Config& config) {
  std::set<std::uint16_t> taken{config.listen.port};
  for (const auto& [broker, port] : config.broker_ports) {
    if (!taken.insert(port).second) return fail(Errc::invalid_argument, "--broker-port: port {} is given twice", port);
  }
  for (const auto& [broker, port] : config.broker_ports) {
    const std::uint16_t below = port - kVipPortBelow;
    if (config.vip_channel && taken.contains(below))
      return fail(
          Errc::invalid_argument,
          "--broker-port: ports {} and {} are 2 apart: Java clients before 4.5 would take the first for broker {}",
          below, port, broker);
  }
  if (!config.broker_port_range) return {};
  const PortRange range = *config.broker_port_range;
  if (config.admin && range.contains(config.admin->port))
    return fail(Errc::invalid_argument, "--broker-ports: the range includes port {} of --admin-listen",
                config.admin->port);
  for (const std::uint16_t port : taken) {
    if (range.contains(port) || range.contains(port - kVipPortBelow))
      return fail(Errc::invalid_argument,
                  "--broker-ports: the range includes port {} of --listen or --broker-port, or its VIP channel {}",
                  port, port - kVipPortBelow);
  }
  return {};
}

Result<void> check_acl(const Config& config) {
  if (!config.grpc.metadata_user.empty() && !config.grpc.users.contains(config.grpc.metadata_user))
    return fail(Errc::invalid_argument, "--grpc-metadata-user: {} is not in --grpc-credentials",
                config.grpc.metadata_user);
  if (config.acl.credentials && !config.checks_access())
    return fail(Errc::invalid_argument, "--acl-credentials checks nobody without --acl or --grpc-credentials");
  if (config.acl.identities && !config.acl.is_required)
    return fail(Errc::invalid_argument, "--acl-identities checks nobody with --acl=false");
  if (config.acl.identities && config.limits.proxy_protocol_from.empty())
    return fail(Errc::invalid_argument, "--acl-identities needs --proxy-protocol-from, such as Istio's 127.0.0.6");
  if (config.acl.max_age < 2 * config.acl.refresh)
    return fail(Errc::invalid_argument, "--acl-max-age must be at least twice --acl-refresh");
  return {};
}

}  // namespace

Result<void> complete(Config& config) {
  if (config.requires_tls() && !config.tls)
    return fail(Errc::invalid_argument, "--tls-required needs --tls-cert and --tls-key");
  if (config.keep_store_hosts && !config.consumer_groups.empty())
    return fail(Errc::invalid_argument,
                "--keep-store-hosts lets clients send a canary's failed messages to the production group: remove it, "
                "or change the group in the application instead of --consumer-group");
  for (const std::string& group : config.pull_via_pop.orderly_groups) {
    if (config.pull_via_pop.unordered_groups.contains(group))
      return fail(Errc::invalid_argument, "--pull-via-pop-orderly {0} contradicts --pull-via-pop-unordered {0}", group);
  }
  if (config.upstream_tls)
    config.upstream_tls->advice =
        "--upstream-tls-ca FILE names the authority to trust; --upstream-tls-insecure accepts any certificate, for a "
        "test";
  if (auto valid = check_acl(config); !valid) return valid;
  if (auto chosen = choose_discovery(config); !chosen) return chosen;
  return check_ports(config);
}

}  // namespace gantry::proxy
