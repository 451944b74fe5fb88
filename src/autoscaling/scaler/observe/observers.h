// Runs the observers of a scaler, and exports their metrics. Lives on the thread of its io_context.
#pragma once

#include "net/endpoint.h"
#include "net/scope.h"
#include "scaler/observe/observer.h"

namespace gantry::scaler {

class Observers : public std::enable_shared_from_this<Observers> {
 public:
  Observers(boost::asio::io_context& io, std::vector<Observer> observers) : io_(io), observers_(std::move(observers)) {}

  // First takes over from the other replicas, so that a rolling update resets neither totals nor models.
  void start(std::optional<net::Endpoint> peers);
  void stop() { scope_.cancel(); }

  boost::json::object hand_over() const;  // the response to GET /api/observations
  std::string series() const;             // the metrics gantry_scaler_observed_*

 private:
  boost::asio::awaitable<void> begin(std::optional<net::Endpoint> peers);
  boost::asio::awaitable<void> run(Observer& observer);

  boost::asio::io_context& io_;
  std::vector<Observer> observers_;
  net::Scope scope_{io_};
};

}  // namespace gantry::scaler
