// How a client is let go by a proxy that stops, and what brokers hear of it. When, says Draining.
#include <algorithm>
#include <utility>

#include "proxy/downstream/session.h"
#include "wire/bodies/consumer.h"
#include "wire/body.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::proxy {

namespace rc = wire::response_code;

namespace {

constexpr std::string_view kStopping = "this proxy is stopping: connect again";

}  // namespace

void Session::turn_away(remoting::Request message) {
  message.reply.send(rc::kServiceNotAvailable, kStopping);
  leave();
}

void Session::leave() {
  leaving_ = true;
  if (active_ == 0) leave_now();
}

// Java clients before 5 do not notice that a connection has ended, and would wait for messages on it for 30 s.
void Session::leave_now() {
  if (!std::exchange(was_let_go_, true) && !was_sent_away() && has_place()) leave_as_producer([] {});
  while (!polls_.empty()) {
    Sent& poll = polls_.front();
    polls_.pop_front();
    std::exchange(poll.answered, nullptr)(fail(Errc::unavailable, "{}", kStopping));
  }
  client_->leave();
}

// Java since 5.3.2, by NettyRemotingAbstract.processRequestCommand.
bool Session::hears_go_away(const wire::Command& request) {
  constexpr std::int32_t kJava5_3_1 = 476;
  return request.language.code == 0 && request.version > kJava5_3_1;
}

bool Session::will_ask_again() const {
  const auto& said = introduction_.heartbeat();
  return !polls_.empty() && said && hears_go_away(*said);
}

void Session::send_away(remoting::Request request) {
  if (was_sent_away()) return request.reply.send(rc::kGoAway, kStopping);
  if (introduction_.is_signed_producer()) {
    if (going_.empty()) going_since_ = std::chrono::steady_clock::now();
    return going_.push_back(std::move(request.reply));
  }
  leave_as_producer([self = shared_from_this(), reply = std::make_shared<remoting::Reply>(std::move(request.reply))] {
    self->end_pulls();
    self->sent_away_at_ = self->heard_at_ = std::chrono::steady_clock::now();
    reply->send(rc::kGoAway, kStopping);
  });
}

// In its name we cannot say that it is no producer here any more, so its connections end first, when nothing is under way there.
void Session::go_on() {
  constexpr std::chrono::milliseconds kPatience{1'500};  // a client waits for 3 s
  end_pulls();
  const auto now = std::chrono::steady_clock::now();
  const std::size_t left =
      leave_if([&](const std::string&, const Broker& broker) { return broker.under_way->requests == 0 && pops_ == 0; });
  // brokers notice it until we are called again
  if ((left > 0 || !opened_.empty()) && now - going_since_ < kPatience) return;
  sent_away_at_ = heard_at_ = now;
  for (remoting::Reply& reply : std::exchange(going_, {})) reply.send(rc::kGoAway, kStopping);
}

// Else brokers would have the client's connections here beside its new ones for as long as it waits, and count it twice.
void Session::end_pulls() {
  for (auto poll = polls_.begin(); poll != polls_.end();) {
    Sent& waits = *poll;
    if (!waits.offset) {
      ++poll;
      continue;
    }
    poll = polls_.erase(poll);
    std::exchange(waits.answered, nullptr)(no_messages(*waits.offset, kStopping));
  }
}

// A broker finds who waits for a reply by the client's name, and forgets the name when any connection ends on which that was a producer (ProducerManager),
// even if it is one on another connection by then. So it leaves here before it is there.
void Session::leave_as_producer(const std::function<void()>& done) {
  constexpr std::chrono::milliseconds kTimeout{1'000};  // the client waits for its heartbeat's answer for 3 s
  const std::shared_ptr<void> when_all_have_answered(nullptr, [done](void*) { done(); });
  const auto client = introduction_.client();
  if (!client || introduction_.is_signed()) return;
  for (const auto& producer : client->producer_data_set) {
    const auto words = wire::make_request(
        wire::request_code::kUnregisterClient,
        wire::UnregisterClientRequestHeader{.client_id = client->client_id, .producer_group = producer.group_name});
    for (const auto& [address, broker] : opened_)
      broker.connection->send_request(words, kTimeout, [when_all_have_answered](Result<wire::Command>&&) {});
  }
}

bool Session::has_place() const {
  if (!was_let_go_ || pops_ > 0 || introduction_.is_signed()) return false;
  const auto client = introduction_.client();
  return client && !client->consumer_data_set.empty();
}

void Session::keep_place() {
  const auto client = introduction_.client();
  if (!client) return;
  for (const auto& [address, broker] : opened_) {
    for (const auto& consumer : client->consumer_data_set)
      leave_if_back(broker.connection, consumer.group_name, client->client_id);
  }
}

void Session::left_behind(const remoting::Request& request) {
  if (request.command.code != wire::request_code::kNotifyConsumerIdsChanged) return;
  if (const auto client = introduction_.client())
    leave_if_back(request.from, request.command.fields.get("consumerGroup"), client->client_id);
}

void Session::leave_if_back(const std::shared_ptr<remoting::Peer>& broker, std::string_view group,
                            const std::string& client_id) {
  auto who = wire::make_request(wire::request_code::kGetConsumerListByGroup);
  who.fields.add("consumerGroup", group);
  broker->send_request(std::move(who), kClientTimeout, [broker, client_id](Result<wire::Command>&& answer) {
    if (!answer || answer->code != rc::kSuccess) return;
    const auto members = wire::decode_body<wire::GetConsumerListByGroupResponseBody>(answer->body);
    if (members && std::ranges::count(members->consumer_id_list, client_id) > 1) broker->leave();
  });
}

}  // namespace gantry::proxy
