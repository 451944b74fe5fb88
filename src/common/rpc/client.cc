#include "rpc/client.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "rpc/client_stream.h"

namespace gantry::rpc {

namespace {
constexpr double kBackoffFactor = 1.6;
// Above the five minutes that gRPC servers require by default.
constexpr std::chrono::milliseconds kKeepaliveIntervalMax = std::chrono::minutes(10);
}  // namespace

std::chrono::milliseconds reconnect_delay(const ClientConfig& config, unsigned failures, double jitter) {
  const double ceiling_ms =
      std::min<double>(config.backoff_min.count() * std::pow(kBackoffFactor, failures), config.backoff_max.count());
  return std::chrono::milliseconds(std::llround(ceiling_ms * (1 + jitter) / 2));
}

Client::Client(boost::asio::io_context& io, ClientConfig config, StreamEvents events)
    : io_(io), config_(std::move(config)), events_(std::move(events)), reconnect_(io, [this] { connect(); }) {}

void Client::stop() {
  reconnect_.stop();
  if (connector_) std::exchange(connector_, nullptr)->cancel();
  if (stream_) std::exchange(stream_, nullptr)->cancel();
}

void Client::send(std::string_view message) {
  if (stream_) stream_->send(message);
}

void Client::abandon(const Status& status) {
  if (!stream_) return;
  std::exchange(stream_, nullptr)->cancel();
  schedule_reconnect({status.code, fmt::format("{}: {}", net::to_string(server()), status.message)});
}

void Client::connect() {
  attempt_started_ = std::chrono::steady_clock::now();
  connector_ = net::Connector::start(io_, server(), config_.connect_timeout,
                                     [this](Result<boost::asio::ip::tcp::socket> socket) {
                                       if (socket) return open_stream(std::move(*socket));
                                       schedule_reconnect(to_status(socket.error()));
                                     });
}

void Client::open_stream(boost::asio::ip::tcp::socket socket) {
  StreamEvents events = events_;
  events.on_close = [this](const Status& status) {
    if (std::exchange(stream_, nullptr)->pinged_too_often())
      config_.keepalive_interval = std::min(2 * config_.keepalive_interval, kKeepaliveIntervalMax);
    schedule_reconnect({status.code, fmt::format("{}: {}", net::to_string(server()), status.message)});
  };
  stream_ = std::make_shared<ClientStream>(io_, std::move(socket), server(), config_, std::move(events));
  stream_->start();
}

void Client::schedule_reconnect(const Status& status) {
  // Only time resets the backoff. A server that accepts streams and ends them at once must not cause a fast loop.
  if (std::chrono::steady_clock::now() - attempt_started_ > config_.backoff_max) failures_ = 0;
  events_.on_close(status);
  const double jitter = std::uniform_real_distribution<>()(random_);
  if (std::exchange(retry_same_server_, false)) return reconnect_.ring_after(reconnect_delay(config_, 0, jitter));
  server_index_ = (server_index_ + 1) % config_.servers.size();
  reconnect_.ring_after(reconnect_delay(config_, failures_++, jitter));
}

}  // namespace gantry::rpc
