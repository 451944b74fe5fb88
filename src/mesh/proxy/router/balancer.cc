#include "proxy/router/balancer.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "base/parse_number.h"
#include "net/clock.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/protocol/request_table.h"
#include "proxy/protocol/responses.h"
#include "wire/codes.h"
#include "wire/headers/send.h"
#include "wire/message.h"
#include "wire/signature.h"

namespace gantry::proxy {

namespace asio = boost::asio;
namespace code = wire::request_code;
namespace rc = wire::response_code;
using routing::Balance;

namespace {

// Rule: SendMessageRequestHeader, and its short names in SendMessageRequestHeaderV2.
struct FieldNames {
  std::string_view queue, model, model_queues;
};
const FieldNames& names_of(std::int32_t request) {
  static constexpr FieldNames kLong{"queueId", "defaultTopic", "defaultTopicQueueNums"}, kShort{"e", "c", "d"};
  return request == code::kSendMessage ? kLong : kShort;
}

bool must_stay(const wire::Command& message) {
  const auto flags = sys_flag_of(message);
  return !flags || (*flags & wire::sys_flag::kTransactionMask) != 0;
}

// The gRPC front end has chosen the queue of its message group or lite topic.
bool is_grpc_fifo(const ActiveRequest& request) {
  if (!request.session->is_gateway()) return false;
  const std::string_view properties = properties_of(request.command);
  return wire::find_property(properties, wire::property::kShardingKey) ||
         wire::find_property(properties, wire::property::kLiteTopic);
}

// Then it is sent as it is: the signature covers the choice of a queue.
bool is_signed(const wire::Command& message) { return message.fields.find(wire::kSignatureField).has_value(); }

// Of an answer: the broker has not stored the message, and says why.
bool surely_not_stored(std::int32_t response) {
  switch (response) {
    case rc::kSystemBusy:
    case rc::kServiceNotAvailable:
    case rc::kNoPermission:
    case rc::kTopicNotExist: return true;
    default: return false;
  }
}

std::string_view key_of(const wire::Command& message) {
  const std::string_view properties = properties_of(message);
  for (const std::string_view name : {wire::property::kShardingKey, wire::property::kKeys}) {
    if (const auto key = wire::find_property(properties, name)) return *key;
  }
  return {};
}

std::string former_queue(const wire::Command& message, std::string_view broker) {
  return fmt::format("{} {}", broker, message.fields.get(names_of(message.code).queue));
}

const std::string& name_of(const routing::Queues& queues) { return queues.broker.find("broker")->second; }

}  // namespace

struct Balancer::Sending {
  Sending(ActiveRequest&& its_request, std::string its_topic, Ruling ruling)
      : request(std::move(its_request)),
        topic(std::move(its_topic)),
        route(std::move(ruling.route)),
        balance(ruling.misdirected           ? Balance::key
                : is_signed(request.command) ? Balance::producer
                                             : route->sending.balance),
        retries(ruling.misdirected ? route->sending.retries.value_or(0) : route->sending.retries_max()),
        busy(request.session->keep_busy()) {
    const auto& broker = request.broker;
    if (broker && (ruling.misdirected || balance == Balance::producer)) former = former_queue(request.command, *broker);
    if (!ruling.misdirected) own = broker;
  }

  ActiveRequest request;
  std::string topic;
  RoutePtr route;
  Balance balance;
  std::uint32_t retries;
  std::optional<std::string> own;  // the producer's broker, if it may go there
  std::string former;  // and queue: what it sent to one of them stays together, and in its order, wherever it goes
  QueuesPtr queues;
  std::vector<std::string> tried;        // brokers that did not take it
  std::optional<wire::Command> refusal;  // what the last of them said
  UpstreamSession::BusyGuard busy;
};

Balancer::Ruling Balancer::ruling_of(const ActiveRequest& request, std::string_view topic) const {
  const auto& broker = request.broker;
  // of a longer name there is none, and what is asked for is kept
  if (topic.size() > kTopicBytesMax) return {};
  auto route = context_.rules.find(routing::kSends, topic, request);
  if (!route) return {};
  const bool stays = must_stay(request.command) || is_grpc_fifo(request), is_bound = is_signed(request.command);
  const bool may_move = route->sending.moves_messages();
  if (context_.rules.is_misdirected(*route, request)) {
    // On-demand rules also leave out a broker that is only restarting. Moving its messages would break their order.
    const bool is_absent = context_.clusters.on_demand() != nullptr && context_.clusters.is_restarting(*broker);
    return {route, true, stays || is_bound || (is_absent && !may_move)};
  }
  if (stays || !may_move) return {};
  const bool chooses = route->sending.balance != Balance::producer && !is_bound;
  if (!chooses && (!broker || request.command.is_oneway())) return {};
  return {std::move(route)};
}

void Balancer::send(ActiveRequest&& request, Ruling ruling) {
  if (queues_are_of_ != context_.rules.configured().table()) {
    queues_.clear();
    queues_are_of_ = context_.rules.configured().table();
  }
  auto topic = named_topic(request.command).value_or(std::string());
  if (ruling.misdirected && ruling.must_stay) {
    context_.recorder.record(request, {});
    return request.reply.send(rc::kTopicNotExist,
                              fmt::format("route {} has topic {} elsewhere than on broker {}: ask for its route again",
                                          ruling.route->name, topic, *request.broker));
  }
  const auto sending = std::make_shared<Sending>(std::move(request), std::move(topic), std::move(ruling));
  if (sending->own && sending->balance == Balance::producer) return attempt(sending);
  find_queues(sending);
}

void Balancer::find_queues(const SendingPtr& sending) {
  const QueuesPtr queues = queues_of(sending->route, sending->topic);
  const auto max_age = queues->brokers.empty() || queues->of_another ? kNoQueuesMaxAge : kQueuesMaxAge;
  const bool is_old = !queues->asked_at || std::chrono::steady_clock::now() - *queues->asked_at > max_age;
  if (is_old && !std::exchange(queues->asking, true)) {
    const wire::Command& message = sending->request.command;
    std::string model(message.fields.get(names_of(message.code).model, wire::kAutoCreateTopic));
    context_.scope.spawn("a question for a topic's queues",
                         ask(sending->topic, std::move(model), sending->route, queues));
  }
  if (queues->brokers.empty() && queues->asking) return queues->waiting.push_back(sending);
  sending->queues = queues;
  attempt(sending);
}

Balancer::QueuesPtr Balancer::queues_of(const RoutePtr& route, const std::string& topic) {
  // not by its name: one that was changed may count beside what it was
  const std::string key = fmt::format("{} {}", fmt::ptr(route.get()), topic);
  QueuesPtr& queues = queues_.insert(key, net::steady_now_ms());
  if (!queues) queues = std::make_shared<Queues>(Queues{.route = route});
  return queues;
}

asio::awaitable<void> Balancer::ask(std::string topic, std::string model, RoutePtr route, QueuesPtr queues) {
  auto writable = co_await names_.writable_of(std::move(topic), route);
  const bool exists = !writable || writable->exists;
  if (!exists) writable = co_await names_.writable_of(std::move(model), route);
  queues->asking = false;
  queues->asked_at = std::chrono::steady_clock::now();
  if (writable) {  // else what was known stays
    queues->of_another = !exists;
    queues->closed = exists && writable->queues.empty();
    queues->is_ordered = std::ranges::any_of(writable->queues, &routing::Queues::is_ordered);
    queues->brokers = std::move(writable->queues);
    std::ranges::sort(queues->brokers, {}, name_of);
  }
  for (const SendingPtr& sending : std::exchange(queues->waiting, {})) {
    sending->queues = queues;  // not before: each would hold the other
    attempt(sending);
  }
}

// Writes the next broker and queue into the message. The producer's own where its choice counts, or nothing is known of the topic, which
// the broker may be there to create. nullopt: there is none that was not tried.
std::optional<std::string> Balancer::next_broker(Sending& sending) {
  wire::Command& message = sending.request.command;
  const Balance balance = sending.balance;
  const auto own = sending.tried.empty() ? sending.own : std::nullopt;
  if (own && balance == Balance::producer) return own;
  if (!sending.tried.empty() && sending.queues->is_ordered && !sending.route->sending.retries) return std::nullopt;
  const bool is_bound = is_signed(message);
  std::int32_t its_queue = 0;
  if (is_bound && !parse_number(message.fields.get(names_of(message.code).queue), its_queue)) return std::nullopt;
  std::string_view key;
  if (sending.route->sending.balance == Balance::key) key = key_of(message);
  if (key.empty()) key = sending.former;
  const bool keeps_its_queue = !key.empty() && sending.retries == 0;  // with its key, whether the broker answers or not
  std::int32_t queues_max = std::numeric_limits<std::int32_t>::max();
  if (sending.queues->of_another)  // brokers create no more than the producer wants
    parse_number(message.fields.get(names_of(message.code).model_queues), queues_max);
  const auto& destinations = sending.route->destinations;
  std::vector<routing::BrokerLoad> loads;
  std::vector<std::size_t> leads_to;                           // of each broker, the place of its destination
  std::vector<std::uint32_t> weights(destinations.size(), 0);  // 0: nobody is there to take it
  const std::int64_t now = net::steady_now_ms();
  for (const routing::Queues& queues : sending.queues->brokers) {
    const std::string* address = context_.clusters.master(name_of(queues));
    const bool tried = std::ranges::find(sending.tried, name_of(queues)) != sending.tried.end();
    Endpoint* endpoint = address == nullptr ? nullptr : &context_.pool.endpoints.at(*address);
    const bool answers = endpoint != nullptr && !endpoint->health.refuses(now) && !endpoint->storing.refuses(now);
    const auto* destination = routing::destination_of(*sending.route, queues.cluster, queues.broker);
    const bool takes =
        destination != nullptr && (answers || keeps_its_queue) && !tried && (!is_bound || its_queue < queues.writable) &&
        !sending.request.is_barred_from(name_of(queues));
    const std::int32_t writable = is_bound ? 1 : std::min(queues.writable, queues_max);
    loads.push_back({takes ? writable : 0, endpoint ? endpoint->active : 0});
    leads_to.push_back(destination == nullptr ? destinations.size()
                                              : static_cast<std::size_t>(destination - destinations.data()));
    if (takes) weights[leads_to.back()] = destination->weight;
  }
  const auto chosen = routing::choose_by_weight(weights, key.empty() ? random_() : routing::hash_of(key));
  for (std::size_t i = 0; chosen && i < loads.size(); ++i) {
    if (leads_to[i] != *chosen) loads[i].queues = 0;
  }
  const std::uint64_t number = !key.empty()                                       ? routing::number_of_key(key, loads)
                               : routing::draw_of(balance) == routing::Draw::turn ? sending.queues->turn++
                                                                                  : random_();
  const auto place = routing::choose(balance, loads, number);
  if (!place) return sending.queues->closed ? std::nullopt : own;
  std::string broker = name_of(sending.queues->brokers[place->broker]);
  if (is_bound) return broker;
  message.fields.set(names_of(message.code).queue, std::to_string(place->queue));
  message.fields.set(kind_of(message.code).broker_field, broker);
  return broker;
}

void Balancer::attempt(const SendingPtr& sending) {
  remoting::Reply& reply = sending->request.reply;
  auto broker = next_broker(*sending);
  if (!broker && sending->refusal) return reply.send(std::move(*sending->refusal));
  if (!broker) {
    context_.recorder.record(sending->request, {});
    return reply.send(
        rc::kServiceNotAvailable,
        fmt::format("no queue of topic {} can be written where route {} leads: if there is none, create it there",
                    sending->topic, sending->route->name));
  }
  context_.recorder.record(sending->request, *broker);
  if (sending->request.chosen_broker) *sending->request.chosen_broker = *broker;
  hand_to(sending, std::move(*broker), true);
}

void Balancer::hand_to(const SendingPtr& sending, std::string broker, bool may_look_again) {
  ActiveRequest& request = sending->request;
  const std::string* address = context_.clusters.master(broker);
  if (address == nullptr && may_look_again) {  // producers hear of a new one before we do
    return context_.clusters.wait_for_broker(broker, false,
                                             [this, sending, broker] { hand_to(sending, broker, false); });
  }
  if (address == nullptr) {
    const std::string why = no_such_broker(broker);
    return refused(sending, std::move(broker), request.reply.response(rc::kServiceNotAvailable, why));
  }
  if (request.command.is_oneway() || !request.session->has_client())
    return context_.dispatcher.forward(*address, std::move(request));
  const bool last = sending->tried.size() >= sending->retries;
  // of itself it only does what clients do that cannot connect
  const bool hears_answers = sending->route->sending.retries || sending->balance != Balance::producer;
  context_.dispatcher.send(
      *address, request.session, last ? std::move(request.command) : request.command,
      [this, sending, hears_answers, broker = std::move(broker)](Result<wire::Command>&& answer) mutable {
        auto& reply = sending->request.reply;
        const bool again = answer ? hears_answers && surely_not_stored(answer->code) : was_not_executed(answer.error());
        wire::Command told = answer ? std::move(*answer) : transport_failure("broker", answer.error());
        if (!again) return reply.send(std::move(told));
        refused(sending, std::move(broker), std::move(told));
      });
}

void Balancer::refused(const SendingPtr& sending, std::string broker, wire::Command refusal) {
  if (sending->tried.size() >= sending->retries) return sending->request.reply.send(std::move(refusal));
  sending->tried.push_back(std::move(broker));
  sending->refusal = std::move(refusal);
  find_queues(sending);
}

}  // namespace gantry::proxy
