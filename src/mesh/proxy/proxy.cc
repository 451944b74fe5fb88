#include "proxy/proxy.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "net/alarm.h"
#include "net/clock.h"
#include "net/scope.h"
#include "net/watched_tls.h"
#include "proxy/admin/admin_listener.h"
#include "proxy/config/key_files.h"
#include "proxy/discovery/master_search.h"
#include "proxy/discovery/name_server_discovery.h"
#include "proxy/discovery/xds_discovery.h"
#include "proxy/downstream/connection_manager.h"
#include "proxy/downstream/gathering.h"
#include "proxy/downstream/grpc_listener.h"
#include "proxy/downstream/listeners.h"
#include "proxy/filters/access/access_control.h"
#include "proxy/filters/registry.h"
#include "proxy/router/router.h"
#include "proxy/startup_checks.h"
#include "proxy/telemetry/request_recorder.h"
#include "proxy/telemetry/view.h"
#include "rocketmq/route.h"
#include "route_config/watched_mesh.h"

namespace gantry::proxy {

namespace asio = boost::asio;

// Builds the pipeline's stages, and starts and stops them. Requests enter at downstream/connection_manager.h.
class Proxy::Impl {
 public:
  Impl(asio::io_context& io, Config config) : io_(io), config_(std::move(config)) {
    if (!config_.mesh_file.empty())
      watched_.emplace(io, config_.mesh_file, config_.mesh.clusters,
                       [this](Mesh mesh) { return use(std::move(mesh)); });
  }

  Result<void> start() {
    if (needs_broker_gate(config_)) {
      pool_.gate = std::make_unique<BrokerGate>(io_, clusters_, pool_.shared,
                                                [this](const Error& error) { on_unsafe_start_(error); });
    }
    if (config_.access_log) {
      if (auto opened = recorder_.open_access_log(*config_.access_log); !opened) return opened;
    }
    if (auto secured = start_tls(); !secured) return secured;
    if (watched_) {
      if (auto read = watched_->start(); !read) return read;
    } else if (auto used = config_.xds ? use_xds() : use(config_.mesh); !used) {
      return used;
    }
    filters_.factories = make_filters({io_, scope_, config_, clusters_, addresses_, converted_groups_, access_.get()});
    if (auto listening = listeners_.start(); !listening) return listening;
    if (auto listening = grpc_.start(io_, config_, connections_, access_.get()); !listening) return listening;
    if (!key_files_.is_empty()) reload_keys();
    pool_.on_send_failed = scope_.guard([this](const std::string& address) { on_send_failed(address); });
    dispatcher_.start();
    clusters_.refresh([this] { warn_of_settings(config_, clusters_); });
    return config_.admin ? start_admin() : Result<void>();
  }

  void use_converted_groups(const std::vector<std::string>& groups) {
    if (!converted_in_file_) {
      converted_in_file_ = groups;
      config_.pull_via_pop.groups.insert(groups.begin(), groups.end());
    } else if (groups != *converted_in_file_) {
      spdlog::warn(
          "proxy: the change to pullViaPop takes effect after a restart; before you remove a group, check with "
          "gantry doctor --pull-via-pop GROUP that no retries wait");
    }
  }

  Result<void> use(Mesh mesh) {
    use_converted_groups(mesh.pull_via_pop);
    if (auto applied = apply(mesh); !applied) return applied;
    refused_mesh_.clear();
    // Only the name servers know the brokers' names.
    clusters_.refresh(scope_.guard([this, mesh = std::move(mesh), version = ++mesh_version_] {
      scope_.after({}, [this, mesh, version] {
        if (version == mesh_version_) check_broker_names(mesh);
      });
    }));
    return {};
  }

  // Names that became equal later keep their owners, and must not block a change of the routes.
  void check_broker_names(const Mesh& mesh) {
    const bool has_new_clusters = !accepted_mesh_ || accepted_mesh_->clusters != mesh.clusters;
    const auto unique = clusters_.check_broker_names();
    if (unique || !has_new_clusters || config_.allows_equal_broker_names) {
      accepted_mesh_ = mesh;
    } else if (!accepted_mesh_) {
      on_unsafe_start_(unique.error());
    } else if (apply(*accepted_mesh_)) {
      refused_mesh_ = unique.error().message;
      spdlog::error("routes: the change of {} is undone: {}", config_.mesh_file, refused_mesh_);
    }
  }

  Result<void> apply(Mesh mesh) {
    for (const NameServers& cluster : mesh.clusters) {
      if (auto other = check_name_servers(cluster.addresses, config_.listen); !other) return other;
    }
    auto clusters = name_server_clusters(io_, mesh.clusters, clusters_.all(), config_.away_after);
    if (!clusters) return std::unexpected(clusters.error());
    clusters_.use(std::move(*clusters));
    rules_.use(std::move(mesh.routes));
    return {};
  }

  Result<void> use_xds() {
    auto discovery = XdsDiscovery::create(io_, *config_.xds);
    if (!discovery) return std::unexpected(discovery.error());
    XdsDiscovery* xds = discovery->get();
    const auto cluster = std::make_shared<Cluster>(std::string(xds_client::kProxyCluster), std::move(*discovery));
    xds_ = {cluster, xds};
    clusters_.use({cluster});
    rules_.use({});
    return {};
  }

  void on_unsafe_start(std::function<void(const Error&)> callback) { on_unsafe_start_ = std::move(callback); }

  std::uint16_t port() const { return listeners_.main_port(); }

  std::string admin_url() const { return admin_ ? admin_->url() : std::string(); }

  void drain(std::function<void()> done, bool others_go_on) {
    listeners_.stop_accepting();
    connections_.drain(others_go_on ? config_.keep_places : std::chrono::milliseconds(0), grpc_.drain(std::move(done)));
  }

  std::chrono::microseconds pause() {
    return gathering_.pause(std::chrono::steady_clock::now(), pool_.endpoints.under_way(), pool_.endpoints.ended());
  }

  void stop() {
    scope_.cancel();
    if (admin_) admin_->stop();
    if (watched_) watched_->stop();
    tls_alarm_.stop();
    keys_alarm_.stop();
    grpc_.stop();
    if (access_) access_->users().stop();
    if (pool_.gate) pool_.gate->stop();
    listeners_.stop();
    connections_.stop();
    pool_.transport.stop();
    pool_.shared.stop();
    clusters_.stop();
  }

  void join() { net::join_cancelled_scopes(io_); }

 private:
  static remoting::ClientConfig broker_client(const Config& config) {
    remoting::ClientConfig client;
    client.frame = config.limits.frame;
    client.frame.header_bytes_max = client.frame.frame_bytes_max;      // A batch's response lists every message ID.
    // Brokers do not limit the response to a POP for all queues (queueing/pop_size.h). The ceiling keeps the start of a
    // TLS record from being read as a frame's length.
    constexpr std::size_t kResponseBytesMax = std::size_t{256} << 20;
    client.frame.frame_bytes_max =
        std::max(client.frame.frame_bytes_max, std::min(config.buffer_bytes_max() / 2, kResponseBytesMax));
    client.connections_max = std::numeric_limits<std::size_t>::max();  // the clients' connections bound them
    // What was read of a client is taken: it is held up by not being read, as by its broker, and not by refusals.
    // One-way requests may fill a quarter of this, and other requests are refused from half of it on.
    client.unsent_bytes_max = 4 * (config.limits.in_flight_bytes_max + config.limits.frame.frame_bytes_max);
    return client;
  }

  void on_brokers_changed() {
    assign_broker_ports();
    if (access_) access_->users().on_brokers_changed();
    if (pool_.gate) pool_.gate->on_brokers_changed();
  }

  void assign_broker_ports() {
    PortClaims::Names brokers;
    for (const ClusterPtr& cluster : clusters_.all()) {
      for (const auto& [name, broker] : cluster->discovery->brokers()) brokers.insert(name);
    }
    listeners_.assign_ports(brokers);
    if (!held_.is_empty()) return;  // Closing a connection would fail its held sends.
    for (const ClusterPtr& cluster : clusters_.all()) {
      for (const auto& [name, outage] : cluster->outages) {
        if (!brokers.contains(name)) listeners_.close_port(name);
      }
    }
  }

  void on_send_failed(const std::string& address) {
    master_search_.on_send_failed(address);
    // Sends get errors until the port of a broker that has stopped is closed.
    const bool has_ports = config_.broker_port_range || !config_.broker_ports.empty();
    if (has_ports && !clusters_.has_slaves(clusters_.locate(address).broker)) clusters_.refresh([] {});
  }

  Result<void> start_tls() {
    if (config_.tls) {
      auto watched = net::WatchedTls::server(*config_.tls);
      if (!watched) return std::unexpected(watched.error());
      tls_ = std::move(*watched);
    }
    if (config_.upstream_tls) {
      auto watched = net::WatchedTls::client(*config_.upstream_tls);
      if (!watched) return std::unexpected(watched.error());
      upstream_tls_ = std::move(*watched);
    }
    if (tls_ || upstream_tls_) use_tls();
    return {};
  }

  void use_tls() {
    tls_alarm_.ring_after(net::WatchedTls::kLookInterval);
    if (tls_) listeners_.use_tls(tls_->current());
    if (upstream_tls_) {
      pool_.transport.use_tls(upstream_tls_->current());
      pool_.shared.use_tls(upstream_tls_->current());
      clusters_.use_tls(upstream_tls_->current());
      if (access_) access_->users().use_tls(upstream_tls_->current());
    }
  }

  void reload_keys() {
    keys_alarm_.ring_after(net::WatchedKeys::kInterval);
    if (key_files_.reload() && access_) access_->users().on_keys_changed();
  }

  Result<void> start_admin() {
    AdminListener::Sources sources;
    sources.view = [this] { return view(); };
    sources.explain = [this](AdminListener::Question question, std::function<void(Result<Explanation>)> answer) {
      scope_.spawn("the explanation of a route", explain(std::move(question), std::move(answer)));
    };
    sources.drain = [this] { drain(nullptr, true); };
    auto admin = AdminListener::start(io_, *config_.admin, config_.admin_access, config_.stat_prefix, std::move(sources));
    if (!admin) return std::unexpected(admin.error());
    admin_ = std::move(*admin);
    return {};
  }

  asio::awaitable<void> explain(AdminListener::Question question, std::function<void(Result<Explanation>)> answer) {
    const bool reads = question.code == routing::kReads;
    auto explanation = co_await names_.explain(std::move(question.topic), question.code, std::move(question.headers),
                                               std::move(question.source));
    if (explanation) {
      for (Explanation::Share& share : explanation->shares) {
        std::ranges::copy_if(share.brokers, std::back_inserter(share.silent),
                             [&](const std::string& broker) { return is_silent(broker, reads); });
      }
    }
    answer(std::move(explanation));
  }

  bool is_silent(const std::string& broker, bool reads) const {
    const std::string* address = clusters_.address(broker, reads);
    return address == nullptr || pool_.endpoints.gives_no_answers(*address, !reads, net::steady_now_ms());
  }

  ProxyView view() const {
    ProxyView view{.listeners = listeners_.views(),
                   .traffic = recorder_.traffic().series(),
                   .malformed_requests = connections_.counters().malformed_requests,
                   .malformed_responses = connections_.counters().malformed_responses,
                   .rate_limited = connections_.counters().rate_limited,
                   .brokers_without_port = listeners_.brokers_without_port(),
                   .routes = rules_.configured().table(),
                   .config_error = watched_ && !watched_->error().empty() ? watched_->error() : refused_mesh_,
                   .draining = connections_.is_draining(),
                   .missing_topics = names_.missing_topics().failing(net::steady_now_ms())};
    for (const ClusterPtr& upstream : clusters_.all()) {
      auto& cluster = view.clusters.emplace_back(upstream->name, upstream->discovery->source(),
                                                 upstream->discovery->state() == DiscoveryState::live);
      cluster.missing_brokers = upstream->discovery->missing_brokers();
      for (const auto& [name, broker] : upstream->discovery->brokers()) {
        const std::string* master = rocketmq::master_of(broker);
        const std::string* reached = broker_address(broker, true);
        cluster.brokers.push_back({name, master == nullptr ? std::string() : *master,
                                   broker.broker_addrs.size() - (master == nullptr ? 0 : 1),
                                   clusters_.owner(name) != upstream.get(),
                                   reached == nullptr ? std::string() : *reached});
      }
    }
    for (const auto& [address, endpoint] : pool_.endpoints.all()) {
      if (endpoint.health.is_forgotten(net::steady_now_ms())) continue;
      view.endpoints.push_back({.address = address,
                                .connections = endpoint.connections,
                                .active = endpoint.active,
                                .waiting = endpoint.waiting,
                                .requests = endpoint.requests,
                                .failures = endpoint.failures,
                                .refused = endpoint.refused,
                                .ejected = endpoint.health.is_ejected(),
                                .hangs = endpoint.storing.hangs(net::steady_now_ms()),
                                .rejected_sends = endpoint.rejected_sends});
      if (endpoint.responded_ms) view.endpoints.back().silent_for_ms = net::steady_now_ms() - *endpoint.responded_ms;
    }
    view.converted_groups = converted_groups_->stats(net::steady_now_ms());
    view.has_unchecked_users = pool_.gate && pool_.gate->knows_unchecked_users();
    if (pool_.gate) view.start_problem = pool_.gate->why_not_ready();
    if (access_) view.access = access_->view();
    if (xds_) view.xds = std::make_shared<const XdsView>(xds_->view());
    return view;
  }

  asio::io_context& io_;
  Config config_;
  net::Scope scope_{io_};  // The background work of all stages.
  std::shared_ptr<pull_via_pop::Groups> converted_groups_ = std::make_shared<pull_via_pop::Groups>();

  // The stages, last one first, because each refers to those after it in the pipeline.
  AdvertisedAddresses addresses_{io_, config_.advertised};
  Clusters clusters_{[this] { on_brokers_changed(); }};
  RequestRecorder recorder_{clusters_};
  const std::unique_ptr<AccessControl> access_ =
      config_.checks_access() ? std::make_unique<AccessControl>(io_, config_, clusters_, recorder_) : nullptr;
  BrokerPool pool_{.clusters = clusters_,
                   .endpoints = Endpoints(config_.endpoint_limits),
                   .transport = {io_, broker_client(config_)},
                   .shared = {io_, broker_client(config_)}};
  MasterSearch master_search_{io_, clusters_};
  HeldMessages held_{io_, config_.failover_hold.value_or(HeldMessages::kDefaultHold)};
  Dispatcher dispatcher_{io_, scope_, pool_, held_, config_.request_timeout};
  RouteRules rules_{clusters_, config_.consumers_know_after};
  NameService names_{io_, clusters_, rules_, config_.failover_hold.has_value(),
                     [this](const remoting::Peer& client, bool is_cpp_client, std::string_view broker) {
                       listeners_.assign_port(broker);  // A route can name a broker before discovery does.
                       return addresses_.address(client, is_cpp_client, broker);
                     }};
  Router router_{{io_, scope_, config_, clusters_, rules_, pool_, held_, dispatcher_, recorder_}, names_};
  FilterStage filters_{{}, recorder_, [this](ActiveRequest&& request) { router_.route(std::move(request)); }};
  ConnectionManager connections_{io_, filters_, pool_, config_.client_rate_max};
  Listeners listeners_{io_, config_, connections_, addresses_};
  GrpcListener grpc_;

  Gathering gathering_;
  std::function<void(const Error&)> on_unsafe_start_ = [](const Error&) {};
  std::optional<Mesh> accepted_mesh_;  // The last one whose brokers' names were checked.
  std::uint64_t mesh_version_ = 0;
  std::string refused_mesh_;  // Why the file's last change was undone.
  std::optional<std::vector<std::string>> converted_in_file_;  // As of start-up.
  std::shared_ptr<XdsDiscovery> xds_;  // null with name servers
  std::optional<route_config::WatchedMesh> watched_;
  std::shared_ptr<net::WatchedTls> tls_, upstream_tls_;
  net::Alarm tls_alarm_{io_, [this] { use_tls(); }};
  KeyFiles key_files_{config_};
  net::Alarm keys_alarm_{io_, [this] { reload_keys(); }};
  std::unique_ptr<AdminListener> admin_;
};

Proxy::Proxy(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Proxy::~Proxy() {
  impl_->stop();
  impl_->join();
}

Result<std::unique_ptr<Proxy>> Proxy::start(asio::io_context& io, Config config) {
  std::unique_ptr<Proxy> proxy(new Proxy(std::make_unique<Impl>(io, std::move(config))));
  if (auto started = proxy->impl_->start(); !started) return std::unexpected(started.error());
  return proxy;
}

void Proxy::on_unsafe_start(std::function<void(const Error&)> callback) { impl_->on_unsafe_start(std::move(callback)); }
std::uint16_t Proxy::port() const { return impl_->port(); }
std::string Proxy::admin_url() const { return impl_->admin_url(); }
void Proxy::drain(std::function<void()> done, bool others_go_on) { impl_->drain(std::move(done), others_go_on); }
void Proxy::stop() { impl_->stop(); }
std::chrono::microseconds Proxy::pause() { return impl_->pause(); }

}  // namespace gantry::proxy
