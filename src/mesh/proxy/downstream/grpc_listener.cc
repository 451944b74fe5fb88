#include "proxy/downstream/grpc_listener.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "proxy/downstream/grpc_guard.h"

namespace gantry::proxy {

Result<void> GrpcListener::start(boost::asio::io_context& io, const Config& config, ConnectionManager& connections,
                                 AccessControl* access) {
  messaging_server::Config settings = config.grpc;
  settings.users.clear();  // The guard has them.
  settings.tls = config.tls;
  settings.tls_required = config.requires_tls();
  auto started = messaging_server::FrontEnd::start(
      io, std::move(settings), config.limits,
      {.dispatch = [&connections](remoting::Request&& request) { connections.on_request(std::move(request), {}); },
       .closed = [&connections](std::uint64_t peer_id) { connections.on_disconnect(peer_id); },
       .guard = access == nullptr ? nullptr : make_grpc_guard(*access, config)});
  if (!started) return std::unexpected(started.error());
  front_end_ = std::move(*started);
  if (front_end_) spdlog::info("proxy: serves gRPC clients on {}", net::to_string(front_end_->address()));
  return {};
}

std::function<void()> GrpcListener::drain(std::function<void()> done) {
  if (!front_end_) return done;
  front_end_->drain(nullptr);
  if (!done) return nullptr;
  return [this, done = std::move(done)] { front_end_->drain(done); };
}

void GrpcListener::stop() {
  if (front_end_) front_end_->stop();
}

}  // namespace gantry::proxy
