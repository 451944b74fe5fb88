// The role: one reader of triggers, and what asks it: KEDA over gRPC, the HPA by the metrics API, the page. Started and stopped as one.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "http/server.h"
#include "metrics_api/server.h"
#include "scaler/activity_watch.h"
#include "scaler/config.h"
#include "scaler/events/event_writer.h"
#include "scaler/external_scaler.h"
#include "scaler/handlers/handlers.h"
#include "scaler/metrics_listener.h"
#include "scaler/observe/observers.h"
#include "scaler/replica_watch.h"
#include "scaler/silence.h"

namespace gantry::scaler {

class StateStore;

class Scaler {
 public:
  // Connects to no cluster: triggers name them. Errors: unavailable (a port), invalid_argument (a TLS file).
  static Result<std::unique_ptr<Scaler>> start(boost::asio::io_context& io, Config config);
  ~Scaler();

  std::uint16_t grpc_port() const { return grpc_->port(); }
  std::uint16_t api_port() const { return api_ ? api_->port() : 0; }  // 0: no metrics API
  std::string metrics_url() const { return metrics_ ? metrics_->url() : std::string(); }
  std::string page_url() const { return page_ ? page_->url() : std::string(); }

  // As ExternalScaler::drain; then the page and the clusters are closed too, and `done` runs.
  void stop(std::chrono::milliseconds bound, std::function<void()> done);

 private:
  Scaler(boost::asio::io_context& io, Config config) : io_(io), config_(std::move(config)) {}
  Result<void> begin();
  Result<void> begin_api();
  Result<void> begin_metrics();
  Result<void> begin_page();
  void begin_events();
  void begin_state();
  void begin_watches();
  void begin_observers();
  void tidy();
  const Replicas& replicas() { return replicas_ ? replicas_->now() : no_replicas_; }
  std::string series();

  boost::asio::io_context& io_;
  Config config_;
  std::shared_ptr<Questions> questions_;
  std::shared_ptr<ActivityWatch> watch_;
  std::unique_ptr<ExternalScaler> grpc_;
  std::shared_ptr<kube_api::Client> api_server_;  // empty: there is none
  std::string no_api_server_;                     // why
  std::unique_ptr<metrics_api::Server> api_;
  std::unique_ptr<MetricsListener> metrics_;
  Replicas no_replicas_;                    // all unknown: there is no API server
  std::shared_ptr<ReplicaWatch> replicas_;  // empty: the same
  std::shared_ptr<EventWriter> events_;     // empty: off
  std::shared_ptr<StateStore> state_;       // empty: off
  std::shared_ptr<Observers> observers_;
  SilenceTracker silence_;
  std::unique_ptr<http::Server> page_;
  net::Scope scope_{io_};
};

}  // namespace gantry::scaler
