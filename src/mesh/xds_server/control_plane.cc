#include "xds_server/control_plane.h"

#include <spdlog/spdlog.h>

#include "base/exit_code.h"
#include "net/early_signals.h"
#include "net/open_files.h"
#include "net/run_loop.h"
#include "net/scope.h"
#include "net/shutdown.h"
#include "net/unused_memory.h"
#include "route_config/watched_mesh.h"
#include "rpc/health.h"
#include "xds_server/admin.h"

namespace gantry::xds_server {
namespace {

constexpr std::chrono::seconds kDrainTimeout{1};
constexpr std::chrono::seconds kShutdownTimeout{5};

rpc::ServerConfig grpc_config(const Config& config, std::shared_ptr<net::WatchedTls> tls) {
  rpc::ServerConfig grpc{config.listen.host, config.listen.port, std::move(tls), {}};
  grpc.limits.connections_max = config.connections_max;
  // A proxy needs one stream. A load balancer may multiplex those of many.
  grpc.limits.calls = {.all_max = 2 * config.connections_max, .one_max = 1'024, .one_sure = 2};
  grpc.limits.unfinished_bytes = {.all_max = 128 << 20, .one_max = 32 << 20, .one_sure = 16 << 10};
  grpc.limits.unsent_bytes = {.all_max = 256 << 20, .one_max = 32 << 20, .one_sure = 16 << 10};
  return grpc;
}

class ControlPlane {
 public:
  static Result<std::unique_ptr<ControlPlane>> create(boost::asio::io_context& io, const Config& config) {
    const auto tls = config.tls ? net::WatchedTls::server(*config.tls) : nullptr;
    if (!tls) return std::unexpected(tls.error());
    const auto upstream_tls = config.upstream_tls ? net::WatchedTls::client(*config.upstream_tls) : nullptr;
    if (!upstream_tls) return std::unexpected(upstream_tls.error());
    auto plane = std::make_unique<ControlPlane>(io, config, *tls, *upstream_tls);
    const auto configured = config.routes_file.empty() ? plane->configure({config.clusters, {}}) : plane->file_.start();
    if (!configured) return std::unexpected(configured.error());
    return plane;
  }

  ControlPlane(boost::asio::io_context& io, const Config& config, std::shared_ptr<net::WatchedTls> tls,
               std::shared_ptr<net::WatchedTls> upstream_tls)
      : io_(io),
        config_(config),
        publisher_(io, cache_, {config.poll_interval, config.poll_topics, std::move(upstream_tls)}),
        file_(io, config.routes_file, config.clusters,
              [this](const route_config::Mesh& mesh) { return configure(mesh); }),
        grpc_(io, grpc_config(config, std::move(tls))),
        ads_(io, grpc_, cache_),
        health_(rpc::Health::serve(grpc_, {std::string(xds::kAdsService)})) {
    publisher_.accepts_broker_names = [this](const Result<void>& unique) { return accepts_broker_names(unique); };
  }

  const std::optional<Error>& refused_start() const { return refused_start_; }

  Result<void> listen() {
    if (auto started = grpc_.start(); !started) return started;
    const char* security = !config_.tls ? "plaintext" : config_.tls->ca_file.empty() ? "TLS" : "mTLS";
    spdlog::info("xds: listening on {} ({})", net::to_string(net::Endpoint{config_.listen.host, grpc_.port()}),
                 security);
    if (!config_.admin) return {};
    admin_.emplace(io_, http::ServerConfig{.host = config_.admin->host, .port = config_.admin->port});
    add_admin_routes(
        *admin_, {cache_, publisher_, ads_, [this] { return file_.error().empty() ? refused_mesh_ : file_.error(); }});
    if (auto started = admin_->start(); !started) return started;
    spdlog::info("xds: admin on {}", admin_->url());
    return {};
  }

  // Ends the sessions while everything that they refer to exists.
  ~ControlPlane() {
    scope_.cancel();
    if (admin_) admin_->stop();
    grpc_.stop();
    net::join_cancelled_scopes(io_);
  }

  // Proxies keep their resources, and reconnect to another replica.
  void drain(std::function<void()> done) {
    if (admin_) admin_->stop();
    health_->not_serving();
    grpc_.drain(kDrainTimeout, std::move(done));
  }

 private:
  Result<void> configure(const route_config::Mesh& mesh) {
    for (const std::string& warning : mesh.warnings) spdlog::warn("xds: {}", warning);
    const route_config::Mesh previous = std::exchange(mesh_, mesh);
    refused_mesh_.clear();
    auto configured = publisher_.configure(mesh);
    if (!configured) mesh_ = previous;
    return configured;
  }

  // Names that became equal later keep their owners, and must not block a change of the routes.
  bool accepts_broker_names(const Result<void>& unique) {
    const bool has_new_clusters = !accepted_mesh_ || accepted_mesh_->clusters != mesh_.clusters;
    if (unique || !has_new_clusters || config_.allows_equal_broker_names) {
      accepted_mesh_ = mesh_;
      return true;
    }
    if (!accepted_mesh_) {
      refused_start_ = unique.error();
      io_.stop();
      return false;
    }
    // The poller that is calling may be among those that this removes.
    scope_.after({}, [this, mesh = *accepted_mesh_, reason = unique.error().message] {
      if (!configure(mesh)) return;
      refused_mesh_ = reason;
      spdlog::error("routes: the change of {} is undone: {}", config_.routes_file, reason);
    });
    return false;
  }

  boost::asio::io_context& io_;
  const Config& config_;
  ResourceCache cache_;
  Publisher publisher_;
  route_config::WatchedMesh file_;
  rpc::Server grpc_;
  AdsService ads_;
  std::shared_ptr<rpc::Health> health_;
  std::optional<http::Server> admin_;
  route_config::Mesh mesh_;
  std::optional<route_config::Mesh> accepted_mesh_;  // The last one whose brokers' names were checked.
  std::string refused_mesh_;                         // Why the file's last change was undone.
  std::optional<Error> refused_start_;
  net::Scope scope_{io_};
};

}  // namespace

Result<int> run_control_plane(const Config& config) {
  net::raise_open_files_max();
  net::defer_stop_signals();
  boost::asio::io_context io(1);
  auto plane = ControlPlane::create(io, config);
  if (!plane) return std::unexpected(plane.error());
  if (auto listening = (*plane)->listen(); !listening) return std::unexpected(listening.error());
  net::UnusedMemory unused_memory(io);
  const auto on_signal = [&](int signal) {
    spdlog::info("xds: stopping on signal {}", signal);
    (*plane)->drain([&io] { io.stop(); });
  };
  const net::Shutdown shutdown(io, on_signal, kShutdownTimeout);
  net::run_loop(io, "xds", net::IdleLoop::sleeps);
  const std::optional<Error> refusal = (*plane)->refused_start();
  plane->reset();
  if (refusal) return std::unexpected(*refusal);
  return shutdown.forced() ? kForced : kDone;
}

Result<void> check_control_plane(const Config& config) {
  boost::asio::io_context io(1);
  if (const auto plane = ControlPlane::create(io, config); !plane) return std::unexpected(plane.error());
  return {};
}

}  // namespace gantry::xds_server
