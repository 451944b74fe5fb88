#include "scaler/metrics_listener.h"

#include "exporter/exporter.h"
#include "exporter/metrics_route.h"
#include "http/metrics_response.h"
#include "http/server.h"
#include "net/io_thread.h"
#include "net/questions.h"
#include "prometheus/text_writer.h"
#include "rpc/call_counts.h"
#include "scaler/collectors.h"
#include "scaler/exposure.h"

namespace gantry::scaler {

using boost::asio::awaitable;

class MetricsListener::Impl {
 public:
  Impl(boost::asio::io_context& main, std::function<std::string()> own_series)
      : own_series_(std::move(own_series)), questions_(thread_.io(), main) {}
  ~Impl() { stop(); }

  Result<void> start(const Config& config, std::optional<Exported> exported) {
    exposure_ = exposure_series(config);
    thread_.start();
    return thread_.call([&]() -> Result<void> {
      if (exported) {
        auto cluster = rocketmq::Cluster::create(thread_.io(), std::move(exported->cluster));
        if (!cluster) return std::unexpected(cluster.error());
        cluster_ = std::move(*cluster);
        auto exporter = exporter::Exporter::start(thread_.io(), cluster_, exported->config);
        if (!exporter) return std::unexpected(exporter.error());
        exporter_ = std::move(*exporter);
      }
      auto collectors = create_collectors(thread_.io(), config);
      if (!collectors) return std::unexpected(collectors.error());
      collectors_ = std::move(*collectors);
      for (const auto& collector : collectors_) collector->start();
      const net::Endpoint& listen = *config.metrics;
      server_ =
          std::make_unique<http::Server>(thread_.io(), http::ServerConfig{.host = listen.host, .port = listen.port});
      server_->route_async("GET", "/metrics", [this](http::Request) { return metrics(); });
      server_->get("/", exporter::link_to_metrics);
      return server_->start();
    });
  }

  std::string url() {
    return thread_.call([this] { return server_ ? server_->url() : std::string(); });
  }

  void rotate(gantry::wire::Credentials credentials) {
    thread_.call([&] {
      if (cluster_) cluster_->rotate(std::move(credentials));
    });
  }

  void stop() {
    if (std::exchange(stopped_, true)) return;
    questions_.close();
    thread_.call([this] {
      if (server_) server_->stop();
      if (exporter_) exporter_->stop();
      for (const auto& collector : collectors_) collector->stop();
      if (cluster_) cluster_->stop();
    });
    thread_.stop();
  }

 private:
  awaitable<http::Response> metrics() {
    auto own = co_await questions_.ask<std::string>(own_series_);
    if (!own) {
      http::Response stopping = http::text("the scaler is stopping\n");
      stopping.status = 503;
      co_return stopping;
    }
    std::string text = std::move(*own);
    text += exposure_;
    if (exporter_) text += exporter_->text();
    for (const auto& collector : collectors_) text += collector->text();
    co_return http::metrics_response(std::move(text) + rpc::call_series());
  }

  std::function<std::string()> own_series_;
  std::string exposure_;
  net::IoThread thread_{"metrics"};
  net::Questions questions_;
  std::shared_ptr<rocketmq::Cluster> cluster_;
  std::unique_ptr<exporter::Exporter> exporter_;
  Collectors collectors_;
  std::unique_ptr<http::Server> server_;
  bool stopped_ = false;
};

MetricsListener::MetricsListener(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
MetricsListener::~MetricsListener() = default;

Result<std::unique_ptr<MetricsListener>> MetricsListener::start(boost::asio::io_context& io, const Config& config,
                                                                std::optional<Exported> exported,
                                                                std::function<std::string()> own_series) {
  auto impl = std::make_unique<Impl>(io, std::move(own_series));
  if (auto started = impl->start(config, std::move(exported)); !started) return std::unexpected(started.error());
  return std::unique_ptr<MetricsListener>(new MetricsListener(std::move(impl)));
}

std::string MetricsListener::url() const { return impl_->url(); }
void MetricsListener::rotate(gantry::wire::Credentials credentials) { impl_->rotate(std::move(credentials)); }
void MetricsListener::stop() { impl_->stop(); }

}  // namespace gantry::scaler
