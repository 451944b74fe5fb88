#include "proxy/upstream/registration.h"

#include <ranges>
#include <utility>

#include "net/clock.h"
#include "proxy/protocol/responses.h"
#include "proxy/upstream/upstream_session.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

std::size_t digest_of(const wire::Command& command) {
  auto digest = static_cast<std::size_t>(command.code);
  const auto add = [&digest](std::string_view text) { digest = digest * 31 + std::hash<std::string_view>()(text); };
  add(command.body);
  for (const auto& [name, value] : command.fields) {
    add(name);
    add(value);
  }
  return digest;
}

}  // namespace

void Registration::Broadcast::on_result(Result<wire::Command>&& result) {
  const bool is_last = --remaining == 0;
  const bool is_enough = result && result->code == rc::kSuccess && !waits_for_all;
  if (response || !(is_last || is_enough)) return;
  has_failed = !result;
  respond(result ? std::move(*result) : transport_failure("broker", result.error()));
}

void Registration::Broadcast::respond(wire::Command result) {
  // Keeps a client with useHeartbeatV2 sending full heartbeats, which its next proxy will need.
  constexpr std::string_view kSubscriptionChanged = "IS_SUB_CHANGE";
  if (result.fields.find(kSubscriptionChanged)) result.fields.set(kSubscriptionChanged, "true");
  response = std::move(result);
  for (remoting::Reply& waiter : std::exchange(waiters, {})) waiter.send(*response);
}

bool Registration::reply_if_duplicate(remoting::Request& request) {
  constexpr std::chrono::seconds kDuplicateWindow{5};
  if (!broadcast_ || broadcast_->has_failed || Clock::now() - broadcast_->started_at >= kDuplicateWindow) return false;
  if (broadcast_->digest != digest_of(request.command)) return false;
  if (broadcast_->response) {
    request.reply.send(*broadcast_->response);
  } else {
    broadcast_->waiters.push_back(std::move(request.reply));
  }
  return true;
}

void Registration::heartbeat(const std::vector<std::string>& addresses, Meetings meetings, Homes homes,
                             remoting::Request request, std::chrono::milliseconds timeout, bool is_full) {
  // This drops the previous heartbeat, so the connections opened below do not replay it.
  if (is_full) introduction_.begin(std::move(meetings), std::move(homes));
  for (const std::string& address : addresses) (void)session_.connect(address);  // The next heartbeat retries.
  if (!is_full) {
    // It names no topics, but a restarted broker of the earlier ones needs a new connection.
    for (const auto& [group, brokers] : introduction_.meetings()) {
      for (const std::string& address : brokers | std::views::join) (void)session_.connect(address);
    }
  }
  introduction_.keep(request.command);

  if (!should_register_again()) return broadcast(std::move(request), timeout);
  unregister_producers([session = session_.shared_from_this(), timeout,
                        pending = std::make_shared<remoting::Request>(std::move(request))] {
    session->registration().broadcast(std::move(*pending), timeout);
  });
}

void Registration::on_request_message(std::string_view properties) {
  expects_replies_ = true;
  replies_.on_request(properties, net::steady_now_ms());
}

// A broker forgets where to push replies when an older connection of the client closes, which takes two minutes if
// that proxy's machine died. Only a new registration restores it.
bool Registration::should_register_again() {
  constexpr std::chrono::minutes kOldConnectionLifetime{3};
  if (!expects_replies_ || Clock::now() - connected_at_ >= kOldConnectionLifetime) return false;
  // Registering again can lose a pending reply, so take that risk only after a timeout.
  return replies_.take_timeout(net::steady_now_ms()) || !waits_for_replies();
}

void Registration::unregister(remoting::Request request, std::chrono::milliseconds timeout) {
  request.command.body = {};  // Brokers ignore it, and it would be copied for each of them.
  if (reply_if_duplicate(request)) return;
  introduction_.leave(request.command.fields);
  broadcast(std::move(request), timeout);
}

void Registration::broadcast(remoting::Request request, std::chrono::milliseconds timeout) {
  const bool is_heartbeat = request.command.code == code::kHeartBeat;
  const auto current = std::make_shared<Broadcast>();
  current->digest = digest_of(request.command);
  current->waits_for_all = !is_heartbeat;
  if (broadcast_) current->waiters.swap(broadcast_->waiters);  // The newer response serves them too.
  current->waiters.push_back(std::move(request.reply));
  broadcast_ = current;

  for (const auto& [address, connection] : session_.connections()) {
    auto command = is_heartbeat ? heartbeat_for(address, request.command) : std::optional(request.command);
    if (!command || !connection->peer->is_open()) continue;
    session_.sign(*command);
    if (!connection->endpoint->begin({})) {
      // A connection that outlasts an ejection gets no replay, so it must not miss this request.
      if (connection->upstream->carries_oneway_messages())
        connection->peer->send_request(std::move(*command), timeout, [](Result<wire::Command>&&) {});
      continue;
    }
    ++current->remaining;
    connection->peer->send_request(std::move(*command), timeout,
                                   [weak_session = session_.weak_from_this(), weak = std::weak_ptr(current),
                                    endpoint = connection->endpoint](Result<wire::Command>&& result) {
                                     const auto session = weak_session.lock();
                                     endpoint->end({}, health_outcome(result, session && !session->is_paused()));
                                     if (session && !result) session->check_kept_connection(endpoint->address());
                                     if (const auto latest = weak.lock()) latest->on_result(std::move(result));
                                   });
  }
  if (current->remaining > 0) return;
  // A heartbeat is still kept, and is replayed on the next connection to a broker.
  current->has_failed = true;
  current->respond(wire::make_response({}, rc::kServiceNotAvailable, "no broker is available"));
}

void Registration::unregister_producers(std::function<void()> done) {
  constexpr std::chrono::seconds kTimeout{1};  // The client may be waiting for its heartbeat's response.
  const std::shared_ptr<void> after_last_response(nullptr, [done = std::move(done)](void*) { done(); });
  const auto client = introduction_.client();
  if (!client || introduction_.is_signed()) return;
  for (const auto& producer : client->producer_data_set) {
    const auto request = wire::make_request(
        code::kUnregisterClient,
        wire::UnregisterClientRequestHeader{.client_id = client->client_id, .producer_group = producer.group_name});
    for (const auto& [address, connection] : session_.connections())
      connection->peer->send_request(request, kTimeout, [after_last_response](Result<wire::Command>&&) {});
  }
}

void Registration::replay(const std::string& address, remoting::Peer& broker) const {
  constexpr std::chrono::seconds kTimeout{10};
  if (!introduction_.heartbeat()) return;
  auto command = heartbeat_for(address, *introduction_.heartbeat());
  if (!command) return;
  session_.sign(*command);
  broker.send_request(std::move(*command), kTimeout, [](Result<wire::Command>&&) {});
}

std::optional<wire::Command> Registration::heartbeat_for(const std::string& address,
                                                         const wire::Command& heartbeat) const {
  if (!introduction_.has_homes()) return heartbeat;
  return introduction_.told(heartbeat, clusters_.locate(address).cluster);
}

}  // namespace gantry::proxy
