#include "proxy/downstream/session.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/parse_number.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/protocol/request_table.h"
#include "wire/codes.h"
#include "wire/headers/pull.h"
#include "wire/message.h"

namespace gantry::proxy {

namespace rc = wire::response_code;

namespace {

constexpr std::string_view kBroker = "broker";
constexpr std::string_view kClient = "client";

wire::Command no_answer_of(std::string_view who, const remoting::Reply& reply, const Error& error) {
  const bool unknown = !Session::surely_not_done(error);
  // clients try again after either; but "busy" would say that it was not done, as another proxy before us may believe
  return reply.response(unknown ? rc::kSystemError : remoting::to_response_code(error.code),
                        fmt::format("the proxy has no answer of the {}{}: {}", who,
                                    unknown ? ", and whether it was done is unknown" : "", error.message));
}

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

// Nothing: the request takes messages, and is none that can be asked again.
std::optional<std::int64_t> offset_of_pull(const wire::Command& request) {
  if (request.code != wire::request_code::kPullMessage && request.code != wire::request_code::kLitePullMessage)
    return {};
  std::int64_t offset = 0;
  return parse_number(request.fields.get("queueOffset"), offset) ? std::optional(offset) : std::nullopt;
}

void tell_no_answer(remoting::Reply& reply, std::string_view who, const Error& error) {
  reply.send(no_answer_of(who, reply, error));
}

}  // namespace

Session::Session(std::shared_ptr<remoting::Peer> client, remoting::Client& brokers, Endpoints& endpoints,
                 KeptBytes& kept, ClusterOf cluster_of, std::function<void(std::uint64_t)> on_opened)
    : client_(std::move(client)),
      brokers_(brokers),
      endpoints_(endpoints),
      cluster_of_(std::move(cluster_of)),
      on_opened_(std::move(on_opened)),
      introduction_(kept) {}

Result<Session::Broker> Session::broker_at(const std::string& address, bool even_if_silent) {
  const auto found = opened_.find(address);
  if (found != opened_.end() && found->second.connection->is_open()) return found->second;
  Endpoint& endpoint = endpoints_.at(address);
  if (auto may = endpoint.may_be_asked(); !may && !even_if_silent) return std::unexpected(may.error());
  auto opened = brokers_.open(address);
  if (!opened) return std::unexpected(opened.error());
  if (found != opened_.end()) lost(found->second.connection->id());
  endpoint.connected();
  const Broker& broker = opened_.insert_or_assign(address, Broker{std::move(*opened), &endpoint}).first->second;
  on_opened_(broker.connection->id());
  // it must know who asks before it is asked: a producer that it does not know is not asked about its transactions
  if (const auto& said = introduction_.heartbeat()) {
    if (auto words = told(address, *said))
      broker.connection->send_request(std::move(*words), kClientTimeout, [](Result<wire::Command>&&) {});
  }
  return broker;
}

bool Session::surely_not_done(const Error& error) {
  return error.code == Errc::unavailable || error.code == Errc::resource_exhausted;
}

wire::Command Session::no_answer(const remoting::Reply& reply, const Error& error) {
  return no_answer_of(kBroker, reply, error);
}

wire::Command Session::no_messages(std::int64_t offset, std::string_view remark) {
  auto answer = wire::make_response({}, rc::kPullNotFound, remark);
  wire::encode_header(wire::PullMessageResponseHeader{.next_begin_offset = offset, .max_offset = offset},
                      answer.fields);
  return answer;
}

// What an answer, or none, says of the broker.
Endpoint::Outcome Session::outcome_of(const Result<wire::Command>& got, bool client_takes_answers) {
  using enum Endpoint::Outcome;
  if (got) return answered;
  return client_takes_answers && got.error().code != Errc::resource_exhausted ? unanswered : abandoned;
}

template <class Answer>
void Session::ask_for(const std::string& address, wire::Command request, std::chrono::milliseconds timeout,
                      Endpoint::Load load, Answer answer) {
  const auto broker = broker_at(address);
  if (!broker) return answer(std::unexpected(broker.error()));
  const auto& under_way = broker->under_way;
  const bool pops = load.waits && request.code == wire::request_code::kPopMessage;
  if (auto begun = broker->endpoint->begin(load, under_way->requests); !begun)
    return answer(std::unexpected(begun.error()));
  if (!load.waits) {
    ++active_;
    ++under_way->requests;
    under_way->bytes += load.bytes;
    if (load.stores) ++under_way->messages;
  }
  pops_ += pops ? 1 : 0;
  if constexpr (std::is_same_v<Answer, AnswerSent>) (load.waits ? polls_ : under_way->sent).push_back(*answer.sent);
  broker->connection->send_request(
      std::move(request), timeout,
      [self = shared_from_this(), endpoint = broker->endpoint, load, pops, under_way, pauses = under_way->pauses,
       answer = std::move(answer)](Result<wire::Command>&& got) mutable {
        self->pops_ -= pops ? 1 : 0;
        if (load.waits || pauses == under_way->pauses) {
          const bool takes_answers = self->client_->is_open() && self->client_->is_writable();
          endpoint->end(load, outcome_of(got, takes_answers));
          if (!load.waits) {
            --under_way->requests;
            under_way->bytes -= load.bytes;
            if (load.stores) --under_way->messages;
          }
        }
        answer(std::move(got));
        if (!self->client_->is_writable()) self->read_no_more();
        if (!load.waits) self->ended();
      });
  if (is_held_up_) excuse(*broker);
}

void Session::send(const std::string& address, wire::Command message, std::chrono::milliseconds timeout,
                   Answered answered) {
  const Endpoint::Load load{.bytes = message.body.size(), .stores = true};
  auto sent = std::make_unique<Sent>(std::move(answered));
  sent->topic = message.fields.get(kind_of(message.code).topic_field);
  ask_for(address, std::move(message), timeout, load, AnswerSent{std::move(sent)});
}

void Session::forward(const std::string& address, remoting::Request request, std::chrono::milliseconds timeout,
                      Endpoint::Load load) {
  if (request.command.is_oneway()) {
    const auto broker = broker_at(address, true);
    const bool sent = broker && broker->connection->send_oneway(std::move(request.command));
    if (broker) ++broker->endpoint->requests;
    if (broker && !sent) ++broker->endpoint->failures;
    return request.reply.send(sent ? rc::kSuccess : rc::kServiceNotAvailable);  // heard by who counts alone
  }
  auto tell = [reply = std::move(request.reply), client = client_,
               waits = load.waits](Result<wire::Command>&& answer) mutable {
    // a consumer that leaves has a long poll under way for each queue: nobody is there to be told, and nothing has failed
    if (!answer && waits && !client->is_open()) return reply.send(rc::kPollingTimeout);
    if (!answer) return tell_no_answer(reply, kBroker, answer.error());
    reply.send(std::move(*answer));
  };
  if (load.stores) return send(address, std::move(request.command), timeout, std::move(tell));
  if (!load.waits) return ask_for(address, std::move(request.command), timeout, load, std::move(tell));
  auto poll = std::make_unique<Sent>(std::move(tell));
  poll->offset = offset_of_pull(request.command);
  ask_for(address, std::move(request.command), timeout, load, AnswerSent{std::move(poll)});
}

// What brokers have for a client that is slow waits there, as it would without us. They may have answered all that it asked: so nothing of it
// is held against them, or against what others may ask.
void Session::read_no_more() {
  is_held_up_ = true;
  for (const auto& [address, broker] : opened_) {
    broker.connection->pause_reading();
    excuse(broker);
  }
}

void Session::excuse(const Broker& broker) {
  UnderWay& under_way = *broker.under_way;
  for (; under_way.requests > 0; --under_way.requests) {
    const bool stores = under_way.messages > 0;
    if (stores) --under_way.messages;
    broker.endpoint->end({.bytes = std::exchange(under_way.bytes, 0), .stores = stores}, Endpoint::Outcome::abandoned);
  }
  ++under_way.pauses;
}

void Session::read_on() {
  is_held_up_ = false;
  for (const auto& [address, broker] : opened_) broker.connection->resume_reading();
}

void Session::ended() {
  --active_;
  if (leaving_) leave();
}

bool Session::answers_again(remoting::Request& request) {
  if (!said_ || std::chrono::steady_clock::now() - said_->at >= kSaidAgain) return false;
  if (said_->digest != digest_of(request.command)) return false;
  if (said_->answer) {
    request.reply.send(*said_->answer);
  } else {
    said_->waiters.push_back(std::move(request.reply));
  }
  return true;
}

void Session::answer_all(wire::Command answer) {
  // Else a client with useHeartbeatV2 says only that nothing has changed from now on, also to another proxy, whose brokers have not heard the rest.
  constexpr std::string_view kSaysAllAgain = "IS_SUB_CHANGE";
  if (answer.fields.find(kSaysAllAgain)) answer.fields.set(kSaysAllAgain, "true");
  said_->answer = std::move(answer);
  for (remoting::Reply& waiter : std::exchange(said_->waiters, {})) waiter.send(*said_->answer);
}

void Session::say_to_all(remoting::Request request, std::chrono::milliseconds timeout, bool until_all_answer) {
  const auto at = std::chrono::steady_clock::now();
  auto waiters = said_ ? std::move(said_->waiters) : std::vector<remoting::Reply>{};  // the newest answer is as good
  waiters.push_back(std::move(request.reply));
  said_ = Said{digest_of(request.command), at, {}, std::move(waiters)};
  const auto missing = std::make_shared<std::size_t>(0);
  for (const auto& [address, broker] : opened_) {
    const Endpoint::Load load;
    auto words = request.command.code == wire::request_code::kHeartBeat ? told(address, request.command)
                                                                        : std::optional(request.command);
    if (!words || !broker.connection->is_open() || !broker.endpoint->begin(load)) continue;
    ++*missing;
    broker.connection->send_request(
        std::move(*words), timeout,
        [weak = weak_from_this(), endpoint = broker.endpoint, load, missing, at,
         until_all_answer](Result<wire::Command>&& answer) {
          const auto session = weak.lock();
          endpoint->end(load, outcome_of(answer, session && !session->is_held_up_));
          const bool last = --*missing == 0;
          if (!session || !session->said_ || session->said_->at != at || session->said_->answer) return;
          if (answer && (last || (answer->code == rc::kSuccess && !until_all_answer)))
            return session->answer_all(std::move(*answer));
          if (!last) return;
          for (remoting::Reply& waiter : session->said_->waiters) tell_no_answer(waiter, kBroker, answer.error());
          session->said_.reset();  // the next one tries again
        });
  }
  // a producer that has not sent yet: brokers hear of it before its first message
  if (*missing == 0) answer_all(said_->waiters.front().response(rc::kSuccess));
}

void Session::heartbeat(const std::vector<std::string>& addresses, Meetings meetings, Homes homes,
                        remoting::Request request, std::chrono::milliseconds timeout, bool is_whole) {
  if (is_whole)
    introduction_.begin(std::move(meetings),
                        std::move(homes));  // so connections that are opened now are not told twice
  for (const std::string& address : addresses) (void)broker_at(address);  // one that cannot be is tried with the next
  if (!is_whole) {  // it names no topics: those of before count, and a broker that was restarted must hear of it again
    for (const auto& [group, places] : Meetings(introduction_.meetings())) {
      for (const std::string& address : places | std::views::join) (void)broker_at(address);
    }
  }
  introduction_.keep(request.command);
  if (!may_be_forgotten()) return say_to_all(std::move(request), timeout, false);
  leave_as_producer(
      [self = shared_from_this(), timeout, again = std::make_shared<remoting::Request>(std::move(request))] {
        self->say_to_all(std::move(*again), timeout, false);
      });
}

// When a connection of before ends, brokers forget who waits for replies: that of a proxy whose machine has died after two minutes. They know the name
// again when it comes on a connection where it was not.
bool Session::may_be_forgotten() const {
  constexpr std::chrono::minutes kFormerEnd{3};
  return waits_for_replies_ && std::chrono::steady_clock::now() - began_at_ < kFormerEnd;
}

void Session::sends(const wire::Command& message, std::string_view topic) {
  introduction_.uses(topic);
  waits_for_replies_ =
      waits_for_replies_ || wire::find_property(properties_of(message), wire::property::kReplyToClient);
}

void Session::unregister(remoting::Request request, std::chrono::milliseconds timeout) {
  request.command.body = {};  // it has none, and what is said is kept
  if (answers_again(request)) return;
  introduction_.leave(request.command.fields);
  say_to_all(std::move(request), timeout, true);  // who hears that it has left may ask a broker at once
}

const std::string* Session::address_of(std::uint64_t connection) const {
  const auto found =
      std::ranges::find_if(opened_, [&](const auto& entry) { return entry.second.connection->id() == connection; });
  return found == opened_.end() ? nullptr : &found->first;
}

std::optional<wire::Command> Session::told(const std::string& address, const wire::Command& heartbeat) const {
  return introduction_.has_homes() ? introduction_.told(heartbeat, cluster_of_(address)) : std::optional(heartbeat);
}

void Session::from_broker(remoting::Request request) {
  if (request.command.is_oneway()) {
    client_->send_oneway(std::move(request.command));
    return;
  }
  client_->send_request(std::move(request.command), kClientTimeout,
                        [reply = std::move(request.reply)](Result<wire::Command>&& answer) mutable {
                          if (!answer) return tell_no_answer(reply, kClient, answer.error());
                          reply.send(std::move(*answer));
                        });
}

void Session::drop(const std::string& address) {
  if (const auto found = opened_.find(address); found != opened_.end()) found->second.connection->close();
}

void Session::give_up_messages(const std::string& address, const std::function<bool(const std::string&)>& of_topic) {
  const auto found = opened_.find(address);
  if (found == opened_.end()) return;
  std::vector<Answered> waiting;
  for (Sent& sent : found->second.under_way->sent) {
    if (sent.answered && of_topic(sent.topic)) waiting.push_back(std::exchange(sent.answered, nullptr));
  }
  for (Answered& told : waiting)
    told(fail(Errc::timeout, "{} has answered no message that was sent to it for {} ms", address,
              routing::StoringHealth::kSilenceMs));
}

std::size_t Session::leave_if(const std::function<bool(const std::string& address, const Broker& broker)>& which) {
  return std::erase_if(opened_, [&](const auto& entry) {
    const auto& [address, broker] = entry;
    if (!which(address, broker)) return false;
    --broker.endpoint->connections;
    broker.connection->leave();
    return true;
  });
}

void Session::leave_others(const std::set<std::string_view>& addresses) {
  leave_if([&](const std::string& address, const Broker&) { return !addresses.contains(address); });
}

void Session::lost(std::uint64_t connection) {
  const std::string* address = address_of(connection);
  if (address == nullptr) return;
  const auto found = opened_.find(*address);
  --found->second.endpoint->connections;
  opened_.erase(found);
}

void Session::close() {
  leave_others({});  // after one-way messages that the client sent last
  said_.reset();
}

}  // namespace gantry::proxy
