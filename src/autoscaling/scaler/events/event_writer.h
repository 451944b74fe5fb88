// Writes Events on ScaledObjects in the background, one request at a time. KEDA's requests only leave a note here, so
// they never wait for the API server. Lives on the io_context of its client.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "kube_api/client.h"
#include "net/log_limit.h"
#include "net/scope.h"
#include "scaler/events/delay_events.h"
#include "scaler/events/event_queue.h"
#include "scaler/events/trigger_health.h"
#include "scaler/replica_watch.h"
#include "triggers/credentials.h"

namespace gantry::scaler {

class EventWriter : public std::enable_shared_from_this<EventWriter> {
 public:
  static constexpr std::chrono::milliseconds kPauseMin{200};     // between two requests
  static constexpr std::chrono::milliseconds kPauseMax{30'000};  // It doubles while the API server fails.

  EventWriter(std::shared_ptr<kube_api::Client> client, triggers::Credentials credentials);

  // Subscribes to both. `replicas` must stay alive until stop().
  void start(const std::shared_ptr<ScaledObjects>& objects, ReplicaWatch& replicas);
  void stop();  // Discards the waiting Events; idempotent.

  std::string series() const;  // in the Prometheus text format

 private:
  boost::asio::awaitable<void> run(ReplicaWatch& replicas);
  boost::asio::awaitable<bool> write(ObjectEvent event);  // false: the API server is failing, and the Event waits again

  std::shared_ptr<kube_api::Client> client_;
  triggers::Credentials credentials_;
  std::string host_;
  TriggerHealth health_;
  DelayEvents delays_;
  EventQueue queue_;
  net::LogLimit log_limit_{std::chrono::minutes(1)};
  std::uint64_t written_ = 0;
  std::uint64_t duplicates_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t retried_ = 0;
  net::Scope scope_{client_->io()};
};

}  // namespace gantry::scaler
