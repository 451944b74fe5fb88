#include "proxy/downstream/connection_manager.h"

#include <spdlog/spdlog.h>

#include <boost/asio/post.hpp>
#include <utility>

#include "net/clock.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/protocol/responses.h"
#include "wire/codes.h"

namespace gantry::proxy {

ConnectionManager::ConnectionManager(boost::asio::io_context& io, const FilterStage& filters, BrokerPool& pool,
                                     std::uint32_t requests_per_s_max)
    : io_(io),
      filters_(filters),
      pool_(pool),
      requests_per_s_max_(requests_per_s_max),
      draining_(io, pool, filters.recorder) {
  pool_.transport.handle_others([this](remoting::Request&& request) { on_broker_request(std::move(request)); });
  pool_.transport.on_closed([this](const auto& broker, const remoting::Closing& closing) {
    if (closing.why.code == Errc::corrupt) ++counters_.malformed_responses;
    on_broker_disconnect(broker->id());
  });
}

void ConnectionManager::serve(remoting::Server& server, std::string broker) {
  server.handle_others(
      [this, broker = std::move(broker)](remoting::Request&& request) { on_request(std::move(request), broker); });
  server.on_writable([this](const auto& client) {
    const auto found = connections_.find(client->id());
    if (found != connections_.end()) found->second.session->resume_reading();
  });
  server.on_closed([this](const auto& client, const remoting::Closing& closing) {
    if (closing.why.code == Errc::corrupt) ++counters_.malformed_requests;
    on_disconnect(client->id());
  });
}

void ConnectionManager::on_request(remoting::Request&& received, const std::string& port_broker) {
  ClientConnection& connection = connection_of(received.from);
  ActiveRequest request{std::move(received), connection.session};
  request.received_us = net::steady_now_us();
  request.is_on_broker_port = !port_broker.empty();

  Result<void> accepted = check_body(request.command);
  if (accepted) request.broker = named_broker(request.command);
  if (!request.broker && request.is_on_broker_port) request.broker = port_broker;
  if (request.is_on_broker_port && routing::routed_as(request.command.code) == routing::kSends) {
    request.broker = port_broker;  // An asynchronous Java send that is retried still names the first broker.
    if (connection.sends_to.empty()) connection.sends_to = port_broker;
    if (absent_brokers_.contains(port_broker)) {
      // It connected just before the port closed, as a client does that another replica has disconnected.
      connection.session->client()->close();
      accepted = fail(Errc::unavailable, "broker {} is unavailable", port_broker);
    }
  }
  if (draining_.has_begun() && !draining_.admit(request)) return;
  if (accepted && requests_per_s_max_ > 0) accepted = check_rate(connection, request);
  if (!accepted) {
    filters_.recorder.record(request, {});
    return request.reply.fail(accepted.error());
  }
  connection.filters->on_request(std::move(request));
}

ConnectionManager::ClientConnection& ConnectionManager::connection_of(const std::shared_ptr<remoting::Peer>& client) {
  ClientConnection& connection = connections_[client->id()];
  if (connection.session) return connection;
  connection.session = std::make_shared<UpstreamSession>(client, pool_);
  connection.filters = FilterChain::create(filters_, connection.session);
  if (draining_.has_begun()) draining_.add(connection.session, connection.filters);
  // The server may already have reported the disconnect.
  if (!client->is_open()) boost::asio::post(io_, [this, id = client->id()] { on_disconnect(id); });
  return connection;
}

Result<void> ConnectionManager::check_rate(ClientConnection& connection, const ActiveRequest& request) {
  if (is_always_taken(request.command.code) || connection.rate.admits(net::steady_now_ms(), requests_per_s_max_))
    return {};
  if (request.command.is_oneway()) return {};  // The client would not know that it has to retry.
  ++counters_.rate_limited;
  if (rate_log_.admit())
    spdlog::warn("proxy: {} exceeds --client-rate, {} requests per second", request.from->address(),
                 requests_per_s_max_);
  return fail(Errc::resource_exhausted, "flow control: a client may make {} requests a second at this proxy",
              requests_per_s_max_);
}

void ConnectionManager::close_producers_of(const std::string& broker) {
  absent_brokers_.insert(broker);
  for (const auto& [id, connection] : connections_) {
    if (connection.sends_to == broker) connection.session->client()->close();  // on_disconnect() runs later.
  }
}

void ConnectionManager::on_disconnect(std::uint64_t client_id) {
  const auto entry = connections_.extract(client_id);
  if (!entry) return;
  draining_.on_disconnect(*entry.mapped().session);
  entry.mapped().filters->close();
}

void ConnectionManager::on_broker_request(remoting::Request&& request) {
  constexpr std::chrono::seconds kClientTimeout{10};
  const auto owner = pool_.session_by_connection.find(request.from->id());
  const auto session = owner == pool_.session_by_connection.end() ? nullptr : owner->second.lock();
  const auto connection = session ? connections_.find(session->client()->id()) : connections_.end();
  if (connection == connections_.end()) {
    if (session) draining_.on_broker_request(*session, request);
    return request.reply.send(wire::response_code::kSystemError, "the client has disconnected");
  }

  if (request.command.code == wire::request_code::kPushReplyMessageToClient)
    session->registration().on_reply_message(request.command.fields.get("properties"));
  const std::string* address = session->address_of(request.from->id());
  const std::string broker = address == nullptr ? std::string() : pool_.clusters.locate(*address).broker;
  if (connection->second.filters->on_broker_request(request, broker) == FilterStatus::stop) return;
  if (request.command.is_oneway()) {
    session->client()->send_oneway(std::move(request.command));
    return;
  }
  session->client()->send_request(
      std::move(request.command), kClientTimeout,
      [reply = std::move(request.reply)](Result<wire::Command>&& result) mutable {
        reply.send(result ? std::move(*result) : transport_failure("client", result.error()));
      });
}

void ConnectionManager::on_broker_disconnect(std::uint64_t connection_id) {
  const auto entry = pool_.session_by_connection.extract(connection_id);
  const auto session = entry ? entry.mapped().lock() : nullptr;
  if (!session) return;
  session->on_connection_closed(connection_id);
  if (session->has_client()) pool_.clusters.refresh([] {});  // The broker may have failed over.
}

void ConnectionManager::drain(std::chrono::milliseconds linger, std::function<void()> done) {
  for (const auto& [id, connection] : connections_) draining_.add(connection.session, connection.filters);
  draining_.begin(linger, std::move(done));
}

void ConnectionManager::stop() {
  draining_.stop();
  for (const auto& [id, connection] : std::exchange(connections_, {})) {
    connection.session->registration().cancel_broadcast();
    connection.filters->close();
  }
}

}  // namespace gantry::proxy
