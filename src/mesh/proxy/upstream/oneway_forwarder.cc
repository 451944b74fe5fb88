#include "proxy/upstream/oneway_forwarder.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "wire/codes.h"

namespace gantry::proxy {
namespace {

using Room = remoting::UpstreamPeer::Room;

constexpr std::chrono::milliseconds kPausedClientPoll{20};

}  // namespace

// Only the metrics and the access log see the replies.
void OnewayForwarder::forward(const std::string& address, ActiveRequest&& request) {
  const auto connected = request.session->connect(address, true);
  if (!connected) return request.reply.send(wire::response_code::kServiceNotAvailable);
  UpstreamSession::Connection& connection = **connected;
  ++connection.endpoint->requests;

  const Room room = connection.upstream->room();
  const bool may_wait = room != Room::none || request.is_on_broker_port;
  request.session->sign(request.command);
  if (may_wait && connection.peer->send_oneway(std::move(request.command))) {
    if (room != Room::available) pause(address, request);
    return request.reply.send(wire::response_code::kSuccess);
  }

  ++connection.endpoint->failures;
  if (const auto unlogged = dropped_log_.admit()) {
    spdlog::warn(
        "proxy: {}: dropped {} one-way requests, because the buffer for broker {} is full; with --broker-ports, the "
        "client would wait instead",
        request.from->address(), *unlogged + 1, address);
  }
  request.reply.send(wire::response_code::kServiceNotAvailable);
}

void OnewayForwarder::pause(const std::string& address, const ActiveRequest& request) {
  const auto& client = request.session->client();
  client->pause_reading();
  paused_[client->id()] = {.session = request.session,
                           .address = address,
                           .broker = clusters_.locate(address).broker,
                           .is_on_broker_port = request.is_on_broker_port};
  alarm_.ring_after(kPausedClientPoll);
}

bool OnewayForwarder::must_wait(const PausedClient& paused, const UpstreamSession& session) const {
  const std::string* master = clusters_.master(paused.broker);
  if (master != nullptr && *master != paused.address) return false;  // The next requests go to the new master.
  const auto found = session.connections().find(paused.address);
  if (found == session.connections().end()) return false;
  const Room room = found->second->upstream->room();
  return room == Room::soon || (room == Room::none && paused.is_on_broker_port);
}

void OnewayForwarder::resume_clients() {
  std::erase_if(paused_, [this](const auto& entry) {
    const auto session = entry.second.session.lock();
    if (!session) return true;
    if (must_wait(entry.second, *session)) return false;
    session->client()->resume_reading();
    return true;
  });
  if (!paused_.empty()) alarm_.ring_after(kPausedClientPoll);
}

}  // namespace gantry::proxy
