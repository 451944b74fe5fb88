#include "proxy/command.h"

#include <spdlog/spdlog.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <optional>
#include <utility>

#include "base/exit_code.h"
#include "net/alarm.h"
#include "net/early_signals.h"
#include "net/fatal_error.h"
#include "net/open_files.h"
#include "net/run_loop.h"
#include "net/shutdown.h"
#include "net/tls.h"
#include "net/unused_memory.h"
#include "proxy/admin/admin_access.h"
#include "proxy/downstream/draining.h"
#include "proxy/proxy.h"
#include "proxy/telemetry/access_log.h"
#include "route_config/watched_mesh.h"

namespace gantry::proxy {

namespace {
int refused(const Error& error) {
  net::print_fatal_error("gantry proxy", error.message);
  return exit_code_of(error);
}

Result<void> check_admin_token(const Config& config) {
  if (config.admin_access.token_file.empty()) return {};
  const auto token = read_admin_token(config.admin_access.token_file);
  return token ? Result<void>() : std::unexpected(token.error());
}

std::string destinations_of(const routing::Route& route) {
  std::string all;
  for (const routing::Destination& to : route.destinations)
    all += fmt::format("{}{} {}", all.empty() ? "" : ", ", to.cluster, to.weight);
  return all.empty() ? "no cluster" : all;
}

}  // namespace

int run_proxy(Config config) {
  if (const auto token = check_admin_token(config); !token) return refused(token.error());
  config.open_files_max = net::raise_open_files_max();
  net::defer_stop_signals();
  boost::asio::io_context io(1);
  const std::string name_servers = config.xds ? "control plane " + config.xds->servers
                                   : config.mesh_file.empty()
                                       ? fmt::format("name server {}", config.mesh.clusters.front().addresses)
                                       : config.mesh_file;
  const std::string host = config.listen.host;
  const std::chrono::milliseconds keep_places = config.keep_places;
  auto proxy = Proxy::start(io, std::move(config));
  if (!proxy) return refused(proxy.error());
  spdlog::info("proxy: listens on {}, which is clients' name server and broker, for {}",
               net::to_string(net::Endpoint{host, (*proxy)->port()}), name_servers);
  const std::string admin = (*proxy)->admin_url();
  if (!admin.empty()) spdlog::info("proxy: page {}", admin);
  net::UnusedMemory unused(io);
  const auto patience = keep_places.count() > 0 ? Draining::kLongPatience + keep_places : Draining::kPatience;
  std::function<void()> stop;
  net::Shutdown shutdown(
      io,
      [&](int signal) {
        spdlog::info("proxy: signal {}", signal);
        (*proxy)->drain(stop, signal == SIGTERM);  // who presses Ctrl-C waits for it
      },
      patience + std::chrono::seconds(2));
  stop = [&] {
    unused.stop();
    (*proxy)->stop();
    shutdown.finish();
  };
  std::optional<Error> refusal;
  (*proxy)->on_unsafe_start([&](const Error& error) {
    if (!std::exchange(refusal, error)) boost::asio::post(io, stop);
  });
  // it never looks for work while there is none: a broker takes longer to answer, and needs the core meanwhile
  net::run_gathering_loop(io, "proxy", [&] { return (*proxy)->pause(); });
  unused.stop();  // a second signal ends the loop without it
  proxy->reset();
  if (refusal) return refused(*refusal);
  return shutdown.forced() ? kForced : kDone;
}

int check_proxy(const Config& config) {
  if (const auto token = check_admin_token(config); !token) return refused(token.error());
  if (config.tls) {
    if (auto tls = net::TlsContext::server(*config.tls); !tls) return refused(tls.error());
  }
  if (config.upstream_tls) {
    if (auto tls = net::TlsContext::client(*config.upstream_tls); !tls) return refused(tls.error());
  }
  if (config.access_log && config.access_log->file != "-") {
    const bool was_there = std::filesystem::exists(config.access_log->file);
    if (auto log = AccessLog::open(*config.access_log); !log) return refused(log.error());
    if (!was_there) std::filesystem::remove(config.access_log->file);
  }
  Mesh mesh = config.mesh;
  if (!config.mesh_file.empty()) {
    auto read = route_config::read_mesh(config.mesh_file, std::move(mesh.clusters));
    if (!read) return refused(read.error());
    mesh = std::move(*read);
  }
  if (config.xds) fmt::print("control plane: {}\n", config.xds->servers);
  for (const NameServers& one : mesh.clusters) {
    if (auto known = net::parse_endpoints(one.addresses); !known)
      return refused(in_context(fmt::format("cluster {}", one.cluster), known.error()));
    fmt::print("cluster {}: name servers {}\n", one.cluster, one.addresses);
  }
  for (const routing::Route& route : mesh.routes) fmt::print("route {}: to {}\n", route.name, destinations_of(route));
  for (const auto& [broker, port] : config.broker_ports) fmt::print("port {}: broker {} alone\n", port, broker);
  if (const auto& range = config.broker_port_range)
    fmt::print("ports {}-{}: one per discovered broker\n", range->first, range->last);
  for (const auto& [group, other] : config.consumer_groups)
    fmt::print("consumer group {}: {} to brokers\n", group, other);
  auto converted = config.pull_via_pop.groups;
  converted.insert(mesh.pull_via_pop.begin(), mesh.pull_via_pop.end());
  for (const std::string& group : converted) fmt::print("consumer group {}: pull via POP\n", group);
  if (config.checks_access()) fmt::print("access control: {} clients\n", config.checks_remoting() ? "all" : "gRPC");
  fmt::print("clients: {}\nok\n", net::to_string(config.listen));
  return kDone;
}

}  // namespace gantry::proxy
