#include "proxy/downstream/client_drain.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "proxy/protocol/client_version.h"
#include "proxy/protocol/named_broker.h"
#include "wire/bodies/consumer.h"
#include "wire/codes.h"
#include "wire/properties.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

void close_if_listed_twice(const std::shared_ptr<remoting::Peer>& broker, std::string_view group,
                           const std::string& client_id) {
  constexpr std::chrono::seconds kTimeout{10};
  auto request = wire::make_request(code::kGetConsumerListByGroup);
  request.fields.add("consumerGroup", group);
  broker->send_request(std::move(request), kTimeout, [broker, client_id](Result<wire::Command>&& response) {
    if (!response || response->code != rc::kSuccess) return;
    const auto members = wire::decode_body<wire::GetConsumerListByGroupResponseBody>(response->body);
    if (members && std::ranges::count(members->consumer_id_list, client_id) > 1) broker->leave();
  });
}

}  // namespace

void ClientDrain::continue_hand_over(bool is_out_of_time) {
  if (handed_over_at_) return;
  const HandOver state = filters_->hand_over();
  is_handing_over_ = state == HandOver::waiting && !is_out_of_time;
  if (is_handing_over_ || state == HandOver::not_needed) return;
  handed_over_at_ = Clock::now();
  if (state == HandOver::waiting) {
    spdlog::warn("proxy: {} has not committed all of its messages within the drain time, so they will be repeated",
                 session_->client()->address());
  }
}

bool ClientDrain::supports_go_away() const {
  const auto& heartbeat = introduction().heartbeat();
  return heartbeat && proxy::supports_go_away(*heartbeat);
}

// A broker forgets where to push a client's replies when any of its producer connections closes, even an old one. So
// the producer must leave here before it registers through the next proxy.
void ClientDrain::send_go_away(remoting::Reply reply) {
  if (go_away_sent_at_) return reply.send(rc::kGoAway, kStoppingRemark);
  if (delayed_.empty()) delayed_since_ = Clock::now();
  delayed_.push_back(std::move(reply));
  if (!introduction().is_signed_producer()) continue_go_away();
}

bool ClientDrain::holds_back(const wire::Command& request) const {
  if (!is_go_away_delayed()) return false;
  if (is_leaving_brokers_ || !session_->registration().waits_for_replies()) return true;
  // Other traffic continues while replies are pending, because the responder may share this connection.
  return routing::routed_as(request.code) == routing::kSends &&
         wire::find_property(properties_of(request), wire::property::kReplyToClient);
}

void ClientDrain::continue_go_away() {
  constexpr std::chrono::seconds kReplyWaitMax{1};
  if (Clock::now() - delayed_since_ < kReplyWaitMax && session_->registration().waits_for_replies()) return;
  const bool was_leaving = std::exchange(is_leaving_brokers_, true);
  if (introduction().is_signed_producer()) return disconnect_signed_producer();
  if (!was_leaving)
    session_->registration().unregister_producers([self = shared_from_this()] { self->finish_go_away(); });
}

// The proxy cannot sign UNREGISTER_CLIENT, so it closes the producer's broker connections as they become idle.
void ClientDrain::disconnect_signed_producer() {
  constexpr std::chrono::milliseconds kDelayMax{1'500};  // Clients time out after 3 s.
  session_->finish_pulls(kStoppingRemark);
  const std::size_t closed = session_->close_if(
      [&](const std::string&, const auto& connection) { return connection.requests == 0 && !session_->has_pops(); });
  // Waiting one more round after the last close gives the brokers time to notice it.
  if ((closed == 0 && session_->connections().empty()) || Clock::now() - delayed_since_ >= kDelayMax) finish_go_away();
}

void ClientDrain::finish_go_away() {
  // Open pulls would keep the old connection alive, and brokers would count the client twice.
  session_->finish_pulls(kStoppingRemark);
  go_away_sent_at_ = last_activity_ = Clock::now();
  for (remoting::Reply& reply : std::exchange(delayed_, {})) reply.send(rc::kGoAway, kStoppingRemark);
}

void ClientDrain::close_after_next_response() {
  session_->on_idle([this] { close_now(); });
}

void ClientDrain::close_when_idle() {
  close_after_next_response();
  if (session_->is_idle()) close_now();
}

void ClientDrain::close_now() {
  if (!std::exchange(closed_by_proxy_, true) && !go_away_sent_at_ && can_keep_membership())
    session_->registration().unregister_producers([] {});
  // Java clients before 5.0 do not notice a closed connection, and would wait 30 s for their polls.
  session_->fail_long_polls(kStoppingRemark);
  session_->client()->leave();
}

// An open POP would take messages from the other consumers. With ACL, the proxy cannot query the member list.
bool ClientDrain::can_keep_membership() const {
  // After a hand-over, GO_AWAY does not wait for a heartbeat that would register the client again.
  const bool was_moved = closed_by_proxy_ || (handed_over_at_ && go_away_sent_at_);
  if (!was_moved || session_->has_pops() || introduction().is_signed()) return false;
  const auto client = introduction().client();
  return client && !client->consumer_data_set.empty();
}

void ClientDrain::release_duplicate_memberships() {
  const auto client = introduction().client();
  if (!client) return;
  for (const auto& [address, connection] : session_->connections()) {
    for (const auto& consumer : client->consumer_data_set)
      close_if_listed_twice(connection->peer, consumer.group_name, client->client_id);
  }
}

void ClientDrain::on_broker_request(const remoting::Request& request) {
  if (request.command.code != code::kNotifyConsumerIdsChanged) return;
  if (const auto client = introduction().client())
    close_if_listed_twice(request.from, request.command.fields.get("consumerGroup"), client->client_id);
}

}  // namespace gantry::proxy
