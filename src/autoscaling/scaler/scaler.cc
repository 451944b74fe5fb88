#include "scaler/scaler.h"

#include <spdlog/spdlog.h>

#include "kube_api/access.h"
#include "net/destinations.h"
#include "net/clock.h"
#include "rocketmq/identity.h"
#include "scaler/metrics_readers.h"
#include "scaler/own_series.h"
#include "scaler/page.h"
#include "scaler/peers.h"
#include "scaler/preflight.h"
#include "scaler/state/state_store.h"

namespace gantry::scaler {

namespace {
constexpr std::chrono::seconds kTidyInterval{30};
}

Result<std::unique_ptr<Scaler>> Scaler::start(boost::asio::io_context& io, Config config) {
  std::unique_ptr<Scaler> scaler(new Scaler(io, std::move(config)));
  if (auto begun = scaler->begin(); !begun) return std::unexpected(begun.error());
  return scaler;
}

Scaler::~Scaler() {
  if (observers_) observers_->stop();
  if (events_) events_->stop();
  if (state_) state_->stop();
  if (watch_) watch_->stop();
  if (replicas_) replicas_->stop();
  if (questions_ && questions_->reader) questions_->reader->stop();
}

Result<void> Scaler::begin() {
  const Settings& settings = config_.settings;
  if (auto checked = check_config(config_); !checked) return checked;
  for (const std::string& sentence : without_effect(config_)) spdlog::warn("scaler: {}", sentence);
  std::set<std::string> allowed;
  for (const auto& [name, source] : settings.sources) allowed.insert_range(source.allowed_addresses);
  net::set_destination_rule(net::link_local_rule(allowed));
  questions_ = std::make_shared<Questions>();
  questions_->objects = std::make_shared<ScaledObjects>();
  questions_->reader = std::make_shared<triggers::TriggerReader>(
      io_, config_.sources, settings.sources,
      triggers::Credentials(settings.credentials, settings.credentials_directory));
  watch_ = std::make_shared<ActivityWatch>(io_, questions_->reader);
  GrpcConfig grpc;
  grpc.host = config_.grpc.host;
  grpc.port = config_.grpc.port;
  grpc.tls = settings.grpc_tls;
  auto external = ExternalScaler::start(io_, grpc, questions_, watch_);
  if (!external) return std::unexpected(in_context("--grpc-listen", external.error()));
  grpc_ = std::move(*external);
  if (auto access = kube_api::find_access(config_.kubeconfig)) {
    api_server_ = std::make_shared<kube_api::Client>(io_, std::move(*access));
    questions_->replicas = replicas_ = std::make_shared<ReplicaWatch>(api_server_);
    if (const char* address = std::getenv("GANTRY_SCALER_ADDRESS")) replicas_->set_own_address(address);
  } else if (config_.kubeconfig.empty()) {
    no_api_server_ = access.error().message;
  } else if (config_.api || config_.http || settings.events.enabled) {
    return std::unexpected(in_context("--kubeconfig", access.error()));
  } else {
    spdlog::warn("scaler: --kubeconfig is not used: {}", access.error().message);
  }
  if (settings.events.enabled) begin_events();
  begin_state();
  if (replicas_) begin_watches();
  begin_observers();
  questions_->objects->on_sample(scope_.guard([this](const TriggerRecord& record, Sample& sample) {
    const ObjectReplicas sizes = replicas().find(record.namespace_, record.name, record.observed);
    sample.replicas = sizes.current;
    if (!sizes.comparison) return;
    sample.predicted_replicas = sizes.comparison->predicted.replicas;
    sample.predicted_wait_s = sizes.comparison->predicted.wait_s;
    if (!sample.wait_s) sample.wait_s = sizes.comparison->real.wait_s;
  }));
  if (config_.api) {
    if (auto begun = begin_api(); !begun) return std::unexpected(in_context("--api-listen", begun.error()));
  }
  if (config_.metrics) {
    if (auto begun = begin_metrics(); !begun) return std::unexpected(in_context("--metrics-listen", begun.error()));
  }
  if (config_.http) {
    if (auto begun = begin_page(); !begun) return std::unexpected(in_context("--http", begun.error()));
  }
  tidy();
  return {};
}

Result<void> Scaler::begin_api() {
  metrics_api::Config api = *config_.settings.metrics_api;
  api.host = config_.api->host;
  api.port = config_.api->port;
  if (!api_server_) {
    if (api.request_header.client_ca_file.empty())
      return fail(Errc::invalid_argument, "expected metricsApi.requestHeader.clientCa, or {}", no_api_server_);
    spdlog::warn("metrics API: no metrics of pods are served: {}", no_api_server_);
  }
  auto started = metrics_api::Server::start(io_, std::move(api), metrics_readers(questions_), api_server_);
  if (!started) return std::unexpected(started.error());
  api_ = std::move(*started);
  return {};
}

Result<void> Scaler::begin_metrics() {
  const Settings& settings = config_.settings;
  std::optional<MetricsListener::Exported> exported;
  if (settings.exporter) {
    exported.emplace();
    exported->config = settings.exporter->config;
    exported->cluster.name_servers = settings.exporter->name_servers;
    exported->cluster.request_timeout = exported->config.request_timeout;
    if (settings.exporter->tls) {
      auto tls = net::TlsContext::client(settings.rocketmq.tls.value_or(net::TlsFiles{}));
      if (!tls) return std::unexpected(in_context("rocketmq.tls", tls.error()));
      exported->cluster.tls = std::move(*tls);
    }
    if (!settings.exporter->credentials.empty()) {
      auto found = exporter_credentials(settings);
      if (!found) return std::unexpected(in_context("exporter.credentials", found.error()));
      exported->cluster.credentials = std::move(*found);
    }
  }
  auto listener = MetricsListener::start(io_, config_, std::move(exported), [this] { return series(); });
  if (!listener) return std::unexpected(listener.error());
  metrics_ = std::move(*listener);
  return {};
}

void Scaler::begin_events() {
  if (!replicas_) {
    spdlog::warn("scaler: no Events are written, because events.enabled needs {}", no_api_server_);
    return;
  }
  const Settings& settings = config_.settings;
  events_ = std::make_shared<EventWriter>(api_server_,
                                          triggers::Credentials(settings.credentials, settings.credentials_directory));
  events_->start(questions_->objects, *replicas_);
}

void Scaler::begin_state() {
  const auto where = state_from_environment();
  if (!where) return;
  if (!api_server_) {
    spdlog::warn("scaler: GANTRY_SCALER_STATE is ignored without access to the Kubernetes API");
    return;
  }
  state_ = std::make_shared<StateStore>(api_server_, *where, questions_->reader->guard_records());
}

void Scaler::begin_watches() {
  const bool needs_objects = config_.http || config_.settings.events.enabled;
  const auto start_watches = [this, needs_objects] {
    if (needs_objects) replicas_->start();
    if (state_) state_->start();
  };
  // The chart sets this on each node. It is no configuration key, because an older image would reject one.
  const char* standby = std::getenv("GANTRY_SCALER_STANDBY");
  if (standby == nullptr || std::string_view(standby) != "true") return start_watches();
  // No reading waits for the stored state: a record that arrives later applies from the next one.
  replicas_->stand_by(start_watches, [this, needs_objects] { return !needs_objects || replicas_->now().unknown().empty(); });
}

void Scaler::begin_observers() {
  const auto publish = [this](const kube::ObjectMeta& object, ObjectReplicas replicas) {
    if (replicas_) return replicas_->put_observed(object.namespace_, object.name, std::move(replicas));
    no_replicas_.put_observed(object.namespace_, object.name, std::move(replicas));
  };
  std::vector<Observer> observers;
  for (ObservedObject& object : to_observed(config_.settings.observed, config_.sources))
    observers.emplace_back(std::move(object), questions_, api_server_, scope_.guard(publish));
  observers_ = std::make_shared<Observers>(io_, std::move(observers));
  observers_->start(peers_from_environment());
}

std::string Scaler::series() {
  const std::int64_t now_ms = net::unix_now_ms();
  const OwnCounts counts{questions_->reader->clusters(), watch_->triggers(), grpc_->calls()};
  silence_.update(replicas(), *questions_->objects, now_ms);
  return own_series(*questions_->objects, counts, now_ms, replicas()) + silence_.series() + observers_->series() +
         (events_ ? events_->series() : std::string());
}

Result<void> Scaler::begin_page() {
  page_ =
      std::make_unique<http::Server>(io_, http::ServerConfig{.host = config_.http->host, .port = config_.http->port});
  serve_page(io_, *page_, questions_->objects, std::bind_front(&Scaler::replicas, this), peers_from_environment(),
             replicas_);
  page_->get("/api/observations", [this](const http::Request&) { return http::json(observers_->hand_over()); });
  return page_->start();
}

void Scaler::tidy() {
  questions_->reader->close_idle();
  silence_.update(replicas(), *questions_->objects, net::unix_now_ms());
  questions_->objects->forget_old(net::unix_now_ms());
  if (metrics_ && config_.settings.exporter && !config_.settings.exporter->credentials.empty()) {
    // what cannot be read, as in the middle of a rotation, stays as it was
    if (auto credentials = exporter_credentials(config_.settings)) metrics_->rotate(std::move(*credentials));
  }
  scope_.after(kTidyInterval, [this] { tidy(); });
}

void Scaler::stop(std::chrono::milliseconds bound, std::function<void()> done) {
  scope_.cancel();
  observers_->stop();
  grpc_->drain(bound, [this, done = std::move(done)] {
    watch_->stop();
    if (page_) page_->stop();
    if (events_) events_->stop();
    if (state_) state_->stop();
    if (replicas_) replicas_->stop();
    if (api_) api_->stop();
    if (api_server_) api_server_->stop();
    if (metrics_) metrics_->stop();
    questions_->reader->stop();
    done();
  });
}

}  // namespace gantry::scaler
