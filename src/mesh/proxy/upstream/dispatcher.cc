#include "proxy/upstream/dispatcher.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/parse_number.h"
#include "net/clock.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/protocol/responses.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace rc = wire::response_code;

namespace {

// Zero unless the request is a long poll.
std::chrono::milliseconds long_poll_time(const ActiveRequest& request) {
  constexpr std::int64_t kWaitMsMax = 600'000;
  const std::string_view field = request.kind().waits_field;
  std::int64_t wait_ms = 0;
  if (field.empty() || !parse_number(request.command.fields.get(field), wait_ms)) return {};
  return std::chrono::milliseconds(std::clamp<std::int64_t>(wait_ms, 0, kWaitMsMax));
}

remoting::ResponseCallback relay_to(remoting::Reply reply) {
  return [reply = std::move(reply)](Result<wire::Command>&& result) mutable {
    reply.send(result ? std::move(*result) : transport_failure("broker", result.error()));
  };
}

}  // namespace

Dispatcher::Dispatcher(boost::asio::io_context& io, net::Scope& scope, BrokerPool& pool, HeldMessages& held,
                       std::chrono::milliseconds timeout)
    : scope_(scope),
      pool_(pool),
      timeout_(timeout),
      held_(held),
      oneway_(io, pool.clusters),
      health_checks_(
          io, scope, pool.endpoints, pool.transport, [this](const std::string& address) { on_ejected(address); },
          [this](const std::string& address) { on_recovered(address); },
          [this](const std::string& address) { on_sends_stalled(address); },
          [this](const std::string& address) { return oldest_connection(address); }) {}

void Dispatcher::forward(const std::string& address, ActiveRequest&& request) {
  const bool is_sensitive = pool_.gate && !request.is_internal && is_sensitive_request(request.command.code);
  if (!pool_.gate || (!is_sensitive && pool_.gate->serves(address)))
    return forward_admitted(address, std::move(request));
  auto busy = request.session->keep_busy();
  auto resume = [this, address, busy = std::move(busy), paused = std::move(request)](Result<void> admitted) mutable {
    if (!admitted) return paused.reply.fail(admitted.error());
    forward_admitted(address, std::move(paused));
  };
  if (is_sensitive) return pool_.gate->admit_sensitive(address, std::move(resume));
  pool_.gate->admit(address, std::move(resume));
}

void Dispatcher::forward_admitted(const std::string& address, ActiveRequest&& request) {
  UpstreamSession& session = *request.session;
  if (!session.has_client() || request.is_shared) return forward_without_client(address, std::move(request));
  const bool is_send = routing::routed_as(request.command.code) == routing::kSends;
  const auto wait = is_send ? std::chrono::milliseconds(0) : long_poll_time(request);
  if (is_foreign_retry_topic(address, request)) return hide_foreign_retries(std::move(request), wait);
  if (request.command.is_oneway()) return oneway_.forward(address, std::move(request));
  if (is_send && (request.is_copied || admit(address, request.command) != Admission::send))
    return send(address, request.session, std::move(request.command), relay_to(std::move(request.reply)));
  const Endpoint::Load load{.bytes = request.command.body.size(), .waits = wait.count() > 0, .stores = is_send};
  session.forward(address, std::move(request), timeout_ + wait, load);
}

void Dispatcher::send(const std::string& address, const std::shared_ptr<UpstreamSession>& session,
                      wire::Command message, remoting::ResponseCallback on_result) {
  if (!session->has_client()) return on_result(fail(Errc::cancelled, "the client has disconnected"));
  if (pool_.gate && !pool_.gate->serves(address)) {
    return pool_.gate->admit(address,
                             [this, address, session, busy = session->keep_busy(), message = std::move(message),
                              on_result = std::move(on_result)](Result<void> admitted) mutable {
                               if (!admitted) return on_result(std::unexpected(admitted.error()));
                               send(address, session, std::move(message), std::move(on_result));
                             });
  }
  const Admission admission = admit(address, message);
  if (admission == Admission::send) return session->send(address, std::move(message), timeout_, std::move(on_result));
  if (admission == Admission::reject) {
    ++pool_.endpoints.at(address).refused;
    return on_result(fail(Errc::unavailable, "broker {} answers, but stores no messages", address));
  }
  std::string id = unique_id_of(message);
  auto resume = [this, address, session, busy = session->keep_busy(), message = std::move(message),
                 on_result = std::move(on_result)](bool has_recovered) mutable {
    if (has_recovered) return send(address, session, std::move(message), std::move(on_result));
    on_result(std::unexpected(Error{Errc::unavailable, no_answers(address)}));
  };
  held_.hold({.waits_for = address, .id = std::move(id), .resume = std::move(resume)});
  if (admission == Admission::verify) health_checks_.verify(address);
}

// Rejecting a message only helps if the producer can retry on another broker. Otherwise the message waits.
Dispatcher::Admission Dispatcher::admit(const std::string& address, const wire::Command& message) {
  Endpoint& endpoint = pool_.endpoints.at(address);
  if (endpoint.is_suspect && !endpoint.health.is_ejected()) return Admission::verify;
  const std::int64_t now_ms = net::steady_now_ms();
  const bool sends_stall = endpoint.storing.refuses(now_ms);
  const bool hangs = endpoint.health.refuses(now_ms) && !endpoint.refuses_connections;
  if (!sends_stall && !hangs) return Admission::send;
  if (has_healthy_alternative(message.fields.get(kind_of(message.code).topic_field), address))
    return sends_stall ? Admission::reject : Admission::send;
  return hangs && !held_.has_expired(unique_id_of(message)) ? Admission::hold : Admission::send;
}

bool Dispatcher::has_healthy_alternative(std::string_view topic, std::string_view address) const {
  const std::int64_t now_ms = net::steady_now_ms();
  return pool_.clusters.any_broker_of(topic, [&](const Cluster&, const wire::BrokerData& broker) {
    const std::string* other = broker_address(broker, false);
    return other != nullptr && *other != address && !pool_.endpoints.gives_no_answers(*other, true, now_ms);
  });
}

// A client's last one-way requests and a filter's cleanup still matter. Nobody waits for the other requests.
void Dispatcher::forward_without_client(const std::string& address, ActiveRequest&& request) {
  request.session->sign(request.command);
  if (request.command.is_oneway()) {
    pool_.shared.oneway(address, std::move(request.command));
    request.reply.send(rc::kSuccess);
  } else if (request.is_internal) {
    ++pool_.cleanup_requests;
    pool_.shared.call(address, std::move(request.command), timeout_,
                      [this, relay = relay_to(std::move(request.reply))](Result<wire::Command>&& result) mutable {
                        --pool_.cleanup_requests;
                        relay(std::move(result));
                      });
  }
}

// Two applications in different clusters can use the same group name. The merged route of the retry topic then lists
// both clusters, but each application must only use its own.
bool Dispatcher::is_foreign_retry_topic(const std::string& address, const ActiveRequest& request) const {
  if (pool_.clusters.all().size() < 2) return false;
  const std::string_view topic = request.topic();
  if (!topic.starts_with(queueing::kRetryPrefix)) return false;
  // A consumer repeats its rebalance every second until it gets the queue's offset. Reading that changes nothing.
  if (is_offset_query(request.command.code)) return false;
  const std::string_view group = topic.substr(queueing::kRetryPrefix.size());
  return !request.session->registration().introduction().is_at_home(group, pool_.clusters.locate(address).cluster);
}

void Dispatcher::hide_foreign_retries(ActiveRequest&& request, std::chrono::milliseconds wait) {
  static constexpr std::string_view kRemark = "this retry queue belongs to another application's group of that name";
  if (wait.count() == 0) return request.reply.send(rc::kServiceNotAvailable, kRemark);
  std::int64_t offset = 0;
  parse_number(request.command.fields.get("queueOffset"), offset);
  scope_.after(
      wait, [offset, reply = std::move(request.reply)]() mutable { reply.send(empty_pull_response(offset, kRemark)); });
}

std::vector<std::shared_ptr<UpstreamSession>> Dispatcher::sessions_at(const std::string& address) const {
  std::vector<std::shared_ptr<UpstreamSession>> sessions;
  for (const auto& [id, weak] : pool_.session_by_connection) {
    auto session = weak.lock();
    if (!session) continue;
    const auto found = session->connections().find(address);
    if (found != session->connections().end() && found->second->peer->id() == id)
      sessions.push_back(std::move(session));
  }
  return sessions;
}

std::shared_ptr<remoting::Peer> Dispatcher::oldest_connection(const std::string& address) const {
  std::shared_ptr<remoting::Peer> oldest;
  for (const auto& session : sessions_at(address)) {
    if (session->is_paused() || !session->is_connected_to(address)) continue;
    const auto& peer = session->connections().find(address)->second->peer;
    if (!oldest || peer->id() < oldest->id()) oldest = peer;
  }
  return oldest;
}

// Fails the requests now. After 3 s a client would close its connection, which also serves the healthy brokers.
void Dispatcher::on_ejected(const std::string& address) {
  for (const auto& session : sessions_at(address)) session->abort(address);
}

void Dispatcher::on_recovered(const std::string& address) {
  for (const auto& session : sessions_at(address)) session->check_kept_connection(address);
  held_.release(address);
}

void Dispatcher::on_sends_stalled(const std::string& address) {
  std::map<std::string, bool> by_topic;
  const auto can_retry_elsewhere = [&](const std::string& topic) {
    const auto [entry, is_new] = by_topic.try_emplace(topic);
    if (is_new) entry->second = has_healthy_alternative(topic, address);
    return entry->second;
  };
  for (const auto& session : sessions_at(address)) session->fail_sends(address, can_retry_elsewhere);
}

}  // namespace gantry::proxy
