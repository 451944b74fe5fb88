#include "proxy/upstream/upstream_session.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/parse_number.h"
#include "proxy/protocol/request_table.h"
#include "proxy/protocol/responses.h"
#include "remoting/workload.h"
#include "rocketmq/probe.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

std::optional<std::int64_t> pull_offset_of(const wire::Command& request) {
  if (request.code != code::kPullMessage && request.code != code::kLitePullMessage) return std::nullopt;
  std::int64_t offset = 0;
  return parse_number(request.fields.get("queueOffset"), offset) ? std::optional(offset) : std::nullopt;
}

}  // namespace

Endpoint::Outcome health_outcome(const Result<wire::Command>& result, bool client_is_reading) {
  using enum Endpoint::Outcome;
  if (result) return answered;
  return client_is_reading && result.error().code != Errc::resource_exhausted ? unanswered : abandoned;
}

void UpstreamSession::InFlight::complete(Result<wire::Command>&& result) {
  if (std::exchange(is_complete, true)) return;
  unlink();
  if (is_forwarded) session->forwarding_->on_forwarding_ended(load.bytes);
  if (on_result) return std::exchange(on_result, nullptr)(std::move(result));
  if (result) return reply.send(std::move(*result));
  // Every consumer that disconnects leaves long polls behind. They are not failures.
  if (load.waits && !session->has_client()) return reply.send(rc::kPollingTimeout);
  reply.send(transport_failure("broker", result.error()));
}

UpstreamSession::UpstreamSession(std::shared_ptr<remoting::Peer> client, BrokerPool& pool)
    : client_(std::move(client)),
      gateway_(dynamic_cast<const remoting::GatewayPeer*>(client_.get())),
      forwarding_(dynamic_cast<remoting::ForwardingPeer*>(client_.get())),
      pool_(pool),
      registration_(*this, pool) {}

const routing::Labels& UpstreamSession::client_labels() {
  if (!client_labels_.empty()) return client_labels_;
  client_labels_.emplace("address", client_->endpoint().address().to_string());
  if (const auto identity = remoting::workload_of(*client_); !identity.empty())
    client_labels_.emplace("identity", identity);
  return client_labels_;
}

Result<std::shared_ptr<UpstreamSession::Connection>> UpstreamSession::connect(const std::string& address,
                                                                              bool even_if_ejected) {
  const auto found = connections_.find(address);
  if (found != connections_.end() && found->second->peer->is_open()) return found->second;
  if (auto served = pool_.gate ? pool_.gate->on_connecting(address) : Result<void>(); !served)
    return std::unexpected(served.error());
  Endpoint& endpoint = pool_.endpoints.at(address);
  if (auto healthy = endpoint.may_be_asked(); !healthy && !even_if_ejected) return std::unexpected(healthy.error());
  auto peer = pool_.transport.open(address);
  if (!peer) return std::unexpected(peer.error());
  if (found != connections_.end()) on_connection_closed(found->second->peer->id());

  auto connection = std::make_shared<Connection>();
  connection->peer = std::move(*peer);
  connection->upstream = &dynamic_cast<remoting::UpstreamPeer&>(*connection->peer);
  connection->endpoint = &endpoint;
  endpoint.connected();
  connections_.emplace(address, connection);
  pool_.session_by_connection[connection->peer->id()] = weak_from_this();
  registration_.replay(address, *connection->peer);
  return connection;
}

bool UpstreamSession::is_connected_to(std::string_view address) const {
  const auto found = connections_.find(address);
  return found != connections_.end() && found->second->peer->is_connected();
}

const std::string* UpstreamSession::address_of(std::uint64_t connection_id) const {
  for (const auto& [address, connection] : connections_) {
    if (connection->peer->id() == connection_id) return &address;
  }
  return nullptr;
}

void UpstreamSession::on_connection_closed(std::uint64_t connection_id) {
  close_if([&](const std::string&, const Connection& connection) {
    if (connection.peer->id() != connection_id) return false;
    connection.endpoint->is_suspect = true;
    return true;
  });
}

std::size_t UpstreamSession::close_if(const std::function<bool(const std::string&, const Connection&)>& predicate) {
  return std::erase_if(connections_, [&](const auto& entry) {
    const auto& [address, connection] = entry;
    if (!predicate(address, *connection)) return false;
    --connection->endpoint->connections;
    connection->peer->leave();
    return true;
  });
}

void UpstreamSession::close() {
  close_if([](const std::string&, const Connection&) { return true; });
  registration_.cancel_broadcast();
}

void UpstreamSession::forward(const std::string& address, remoting::Request&& request,
                              std::chrono::milliseconds timeout, Endpoint::Load load) {
  auto call = std::make_unique<InFlight>();
  call->load = load;
  call->reply = std::move(request.reply);
  // A small body stays counted, and stands for the memory that its request still uses.
  constexpr std::size_t kLargeBodyBytes = 4 * std::size_t{1024};
  call->is_forwarded = load.bytes >= kLargeBodyBytes && forwarding_ != nullptr;
  if (call->is_forwarded) forwarding_->on_forwarded(load.bytes);
  start(address, std::move(request.command), timeout, std::move(call));
}

void UpstreamSession::send(const std::string& address, wire::Command&& message, std::chrono::milliseconds timeout,
                           remoting::ResponseCallback on_result) {
  auto call = std::make_unique<InFlight>();
  call->load = {.bytes = message.body.size(), .stores = true};
  call->on_result = std::move(on_result);
  start(address, std::move(message), timeout, std::move(call));
}

void UpstreamSession::start(const std::string& address, wire::Command&& request, std::chrono::milliseconds timeout,
                            std::unique_ptr<InFlight> call) {
  call->session = shared_from_this();
  auto connected = connect(address);
  if (!connected) {
    if (call->load.stores) pool_.on_send_failed(address);
    return call->complete(std::unexpected(connected.error()));
  }
  call->connection = std::move(*connected);
  Connection& connection = *call->connection;
  if (auto admitted = connection.endpoint->begin(call->load, connection.requests); !admitted)
    return call->complete(std::unexpected(admitted.error()));

  call->epoch = connection.epoch;
  if (call->load.waits) {
    call->pull_offset = pull_offset_of(request);
    call->is_pop = request.code == code::kPopMessage || request.code == kPopLiteMessage;
    if (call->is_pop) ++pops_;
    long_polls_.push_back(*call);
  } else {
    ++active_;
    ++connection.requests;
    connection.bytes += call->load.bytes;
  }
  if (call->load.stores) {
    ++connection.messages;
    call->topic = request.fields.get(kind_of(request.code).topic_field);
    connection.sends.push_back(*call);
  }
  sign(request);
  connection.peer->send_request(std::move(request), timeout, [call = std::move(call)](Result<wire::Command>&& result) {
    call->session->finish(*call, std::move(result));
  });
  if (is_paused_) reset_load(connection);
}

void UpstreamSession::finish(InFlight& call, Result<wire::Command>&& result) {
  Connection& connection = *call.connection;
  const bool counts_as_load = !call.load.waits && call.epoch == connection.epoch;
  if (call.is_pop) --pops_;
  if (call.load.waits || counts_as_load)
    connection.endpoint->end(call.load, health_outcome(result, has_client() && client_->is_writable()));
  if (call.load.stores && result && result->code != rc::kSuccess && is_failure(result->code))
    ++connection.endpoint->rejected_sends;
  if (counts_as_load) {
    --connection.requests;
    connection.bytes -= call.load.bytes;
    if (call.load.stores) --connection.messages;
  }
  if (call.load.stores && (result ? result->code != rc::kSuccess && may_be_master_change(*result) : has_client()))
    pool_.on_send_failed(connection.endpoint->address());
  if (!result && result.error().code == Errc::timeout) check_kept_connection(connection.endpoint->address());
  call.complete(std::move(result));
  if (!client_->is_writable()) pause_reading();
  if (!call.load.waits) release_active();
}

void UpstreamSession::abort(const std::string& address) {
  if (const auto found = connections_.find(address); found != connections_.end()) found->second->upstream->abort();
}

void UpstreamSession::check_kept_connection(const std::string& address) {
  constexpr std::chrono::seconds kTimeout{2};
  const auto found = connections_.find(address);
  if (found == connections_.end()) return;
  Connection& connection = *found->second;
  if (!connection.upstream->carries_oneway_messages() || connection.endpoint->health.is_ejected()) return;
  if (std::exchange(connection.is_being_probed, true)) return;
  auto on_result = [session = weak_from_this(), weak = std::weak_ptr(found->second)](const auto& response) {
    const auto self = session.lock();
    const auto probed = weak.lock();
    if (!self || !probed) return;
    probed->is_being_probed = false;
    if (response || self->is_paused_) return;
    self->close_if([&](const std::string&, const Connection& one) {
      return &one == probed.get() && !one.endpoint->health.is_ejected();
    });
  };
  connection.peer->send_request(rocketmq::probe(), kTimeout, std::move(on_result));
}

void UpstreamSession::fail_sends(const std::string& address, const std::function<bool(const std::string&)>& predicate) {
  const auto found = connections_.find(address);
  if (found == connections_.end()) return;
  std::vector<InFlight*> calls;
  for (InFlight& call : found->second->sends) {
    if (predicate(call.topic)) calls.push_back(&call);
  }
  for (InFlight* call : calls)
    call->complete(
        fail(Errc::timeout, "{} has not responded to any send for {} ms", address, routing::StoringHealth::kSilenceMs));
}

void UpstreamSession::fail_long_polls(std::string_view reason) {
  InFlightList calls;  // A filter may start new polls when these fail.
  calls.swap(long_polls_);
  while (!calls.empty()) calls.front().complete(fail(Errc::unavailable, "{}", reason));
}

void UpstreamSession::finish_pulls(std::string_view remark) {
  std::vector<InFlight*> calls;
  for (InFlight& call : long_polls_) {
    if (call.pull_offset) calls.push_back(&call);
  }
  for (InFlight* call : calls) call->complete(empty_pull_response(*call->pull_offset, remark));
}

UpstreamSession::BusyGuard UpstreamSession::keep_busy() {
  ++active_;
  return {nullptr, [self = shared_from_this()](void*) { self->release_active(); }};
}

void UpstreamSession::release_active() {
  if (--active_ == 0 && on_idle_) on_idle_();
}

void UpstreamSession::pause_reading() {
  is_paused_ = true;
  for (const auto& [address, connection] : connections_) {
    connection->peer->pause_reading();
    reset_load(*connection);
  }
}

void UpstreamSession::resume_reading() {
  is_paused_ = false;
  for (const auto& [address, connection] : connections_) connection->peer->resume_reading();
}

// While reading is paused, the broker may already have responded. The requests must therefore count neither against
// its health nor against the limits that other clients share.
void UpstreamSession::reset_load(Connection& connection) {
  for (; connection.requests > 0; --connection.requests) {
    const bool stores = connection.messages > 0;
    if (stores) --connection.messages;
    connection.endpoint->end({.bytes = std::exchange(connection.bytes, 0), .stores = stores},
                             Endpoint::Outcome::abandoned);
  }
  ++connection.epoch;
}

}  // namespace gantry::proxy
