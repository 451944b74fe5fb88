#include "proxy/router/forwarder.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>
#include <vector>

#include "base/parse_number.h"
#include "net/spawn.h"
#include "proxy/filters/answer_change.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/protocol/request_table.h"
#include "proxy/router/audience.h"
#include "proxy/router/fan_out.h"
#include "queueing/topic_names.h"
#include "wire/bodies/consumer.h"
#include "wire/body.h"
#include "wire/code_names.h"
#include "wire/codes.h"
#include "wire/message.h"

namespace gantry::proxy {

namespace asio = boost::asio;
namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

constexpr std::int64_t kWaitMsMax = 600'000;
// A message that is half of a transaction.
bool is_half(const wire::Command& request) {
  return routing::routed_as(request.code) == routing::kSends &&
         (sys_flag_of(request).value_or(0) & wire::sys_flag::kTransactionMask) == wire::sys_flag::kTransactionPrepared;
}

// How long it may be held until there are messages, by its own words.
std::chrono::milliseconds may_wait(const wire::Command& request, const RequestKind& kind) {
  std::int64_t ms = 0;
  if (kind.waits_field.empty() || !parse_number(request.fields.get(kind.waits_field), ms)) return {};
  return std::chrono::milliseconds(std::clamp<std::int64_t>(ms, 0, kWaitMsMax));
}

// When a proxy's machine is gone, brokers hold its connections for two minutes while its clients are back through another proxy. Consumers share
// queues by place in this list: what would fall to a second mention of one, nobody would read.
Result<void> name_members_once(wire::Command& answer) {
  auto members = wire::decode_body<wire::GetConsumerListByGroupResponseBody>(answer.body);
  if (!members) return std::unexpected(members.error());
  std::vector<std::string>& ids = members->consumer_id_list;
  const std::size_t before = ids.size();
  std::ranges::sort(ids);  // as each client does
  ids.erase(std::ranges::unique(ids).begin(), ids.end());
  if (ids.size() < before) answer.body = wire::encode_body(*members);
  return {};
}

void succeed(remoting::Request request, Result<std::string> body) {
  if (!body) return request.reply.fail(body.error());
  auto answer = request.reply.response(rc::kSuccess);
  answer.body = std::move(*body);
  request.reply.send(std::move(answer));
}

}  // namespace

void Forwarder::forward(remoting::Request&& request, std::optional<std::string> broker) {
  if (request.command.code == code::kGetConsumerListByGroup) change_answer(request, name_members_once);
  if (request.command.code == code::kQueryConsumerOffset) tell_offset(request);
  switch (request.command.code) {
    case code::kHeartBeat:
      if (!broker) return net::spawn(io_, "a heartbeat", heartbeat(std::move(request)));
      return tell_one(*broker, std::move(request));
    case code::kUnregisterClient:
      if (const auto session = session_of(request.from)) session->unregister(std::move(request), timeout_);
      return;
    default:
      if (!broker && kind_of(request.command.code).answered_by == AnsweredBy::broker_of_group)
        return forward_to_group(std::move(request));
      if (!broker) return net::spawn(io_, "a request that names no broker", forward_by_topic(std::move(request)));
      return forward_to_named(std::move(request), std::move(*broker), true);
  }
}

asio::awaitable<void> Forwarder::heartbeat(remoting::Request request) {
  auto session = session_of(request.from);
  if (!session || session->answers_again(request)) co_return;
  auto client = read_heartbeat(request.command.body);
  if (!client) co_return refuse_heartbeat(std::move(request), client.error());
  const bool is_whole = !client->without_sub;
  Audience audience = co_await audience_of(std::move(*client), session->introduction().topics(), upstreams_.all());
  session = session_of(request.from);  // it may be gone by now
  if (!session) co_return;
  if (const auto addresses = upstreams_.all_addresses()) session->leave_others(*addresses);
  session->heartbeat(audience.addresses, std::move(audience.meetings), std::move(audience.homes), std::move(request),
                     timeout_, is_whole);
}

// Clients log it at most, and then no broker gives them anything.
void Forwarder::refuse_heartbeat(remoting::Request request, const Error& error) {
  if (refused_log_.admit()) spdlog::warn("proxy: {}: heartbeat refused: {}", request.from->address(), error.message);
  request.reply.fail(error);
}

// At the port of one broker a client speaks to that alone, as it would without us.
void Forwarder::tell_one(const std::string& broker, remoting::Request request) {
  const std::string* address = upstreams_.address(broker, true);
  const auto session = session_of(request.from);
  if (address == nullptr) return request.reply.send(rc::kServiceNotAvailable, no_such_broker(broker));
  if (!session || session->answers_again(request)) return;
  const auto client = read_heartbeat(request.command.body);
  if (!client) return refuse_heartbeat(std::move(request), client.error());
  session->heartbeat({*address}, {}, {}, std::move(request), timeout_, !client->without_sub);
}

void Forwarder::forward_to(const std::string& address, remoting::Request request) {
  const auto session = session_of(request.from);
  if (!session) {
    // its last words, for which a broker had to be found first
    if (request.command.is_oneway()) brokers_.oneway(address, std::move(request.command));
    return;
  }
  const RequestKind& kind = kind_of(request.command.code);
  const auto wait = may_wait(request.command, kind);
  if (is_anothers_retry(*session, address, request.command)) {
    if (wait.count() > 0) return net::spawn(io_, "a poll of another's retries", hold(std::move(request), wait));
    return request.reply.send(rc::kServiceNotAvailable, "another application's group of that name has this");
  }
  const Endpoint::Load load{.bytes = request.command.body.size(),
                            .waits = wait.count() > 0,
                            .stores = routing::routed_as(request.command.code) == routing::kSends};
  if (load.stores && !request.command.is_oneway()) {
    const std::string_view topic = request.command.fields.get(kind.topic_field);
    if (auto may = may_send(address, topic); !may) return request.reply.fail(may.error());
    if (waits_for(address, topic, request.command)) {
      std::string id = unique_id_of(request.command);  // before it is moved
      return held_.hold(address, std::move(id),
                        [this, address, request = std::move(request),
                         busy = std::make_unique<Session::Busy>(session)](bool answers) mutable {
                          if (answers) return forward_to(address, std::move(request));
                          request.reply.fail({Errc::unavailable, no_answers(address)});
                        });
    }
  }
  session->forward(address, std::move(request), timeout_ + wait, load);
}

Result<void> Forwarder::may_send(const std::string& address, std::string_view topic) {
  Endpoint& endpoint = endpoints_.at(address);
  if (!endpoint.storing.refuses(steady_now_ms()) || !has_other_broker(topic, address)) return {};
  ++endpoint.refused;
  return fail(Errc::unavailable, "broker {} answers, but stores no messages", address);
}

bool Forwarder::has_other_broker(std::string_view topic, std::string_view address) const {
  return names_.has_other_broker(topic, address, [&, now = steady_now_ms()](const std::string& its) {
    return !endpoints_.gives_no_answers(its, true, now);
  });
}

bool Forwarder::waits_for(const std::string& address, std::string_view topic, const wire::Command& message) {
  Endpoint& endpoint = endpoints_.at(address);
  return endpoint.health.refuses(steady_now_ms()) && !endpoint.refuses_connections &&
         !held_.was_in_vain(unique_id_of(message)) && !has_other_broker(topic, address);
}

void Forwarder::forward_to_named(remoting::Request&& request, std::string broker, bool may_look_again) {
  if (const std::string* address = upstreams_.address(broker, kind_of(request.command.code).reads))
    return forward_to(*address, std::move(request));
  if (!may_look_again) {
    const std::string why = no_such_broker(broker);
    if (refused_log_.admit()) spdlog::warn("proxy: {} asks for what nobody has: {}", request.from->address(), why);
    return request.reply.send(rc::kServiceNotAvailable, why);
  }
  const bool reads = kind_of(request.command.code).reads;
  std::string wanted = broker;
  upstreams_.look_for(
      std::move(wanted), reads,
      [this, busy = std::make_unique<Session::Busy>(session_of(request.from)), request = std::move(request),
       broker = std::move(broker)]() mutable { forward_to_named(std::move(request), std::move(broker), false); });
}

asio::awaitable<void> Forwarder::forward_by_topic(remoting::Request request) {
  const Session::Busy busy(session_of(request.from));
  const RequestKind& kind = kind_of(request.command.code);
  auto topic = named_topic(request.command);
  if (!topic) co_return forward_to_the_only_one(std::move(request));
  if (kind.answered_by == AnsweredBy::every_cluster)
    co_return co_await ask_each_cluster(std::move(request), std::move(*topic));
  const auto deadline = std::chrono::steady_clock::now() + BrokerDirectory::kPatience;
  TopicBrokers brokers = co_await brokers_of(*topic, upstreams_.all(), kind.reads, deadline);
  if (kind.answered_by == AnsweredBy::named_broker)
    co_return forward_to_sole_broker(std::move(request), *topic, brokers.all);
  if (brokers.all.empty() && brokers.error) co_return request.reply.fail(*brokers.error);
  if (kind.answered_by == AnsweredBy::every_broker)
    co_return co_await ask_every_broker(std::move(request), std::move(brokers.all));
  const BrokerAt* any = any_of(brokers.all);
  if (any == nullptr)
    co_return request.reply.send(rc::kServiceNotAvailable, fmt::format("no broker of {} answers", *topic));
  forward_to(any->address, std::move(request));
}

const BrokerAt* Forwarder::any_of(const std::vector<BrokerAt>& brokers) {
  const auto found = std::ranges::find_if(brokers, [&](const BrokerAt& broker) {
    return !broker.address.empty() && (brokers.size() == 1 || !endpoints_.at(broker.address).health.is_ejected());
  });
  return found == brokers.end() ? nullptr : &*found;
}

// What only one broker can answer, and names none, is refused when there are more: nobody guesses.
void Forwarder::forward_to_sole_broker(remoting::Request request, const std::string& topic,
                                       const std::vector<BrokerAt>& brokers) {
  const bool reads = kind_of(request.command.code).reads;
  const std::size_t masters = upstreams_.masters().size();
  if (brokers.size() > 1)
    return refuse(std::move(request), fmt::format("of the {} brokers of {}", brokers.size(), topic));
  if (brokers.empty() && !reads && !upstreams_.miss_some())  // it may be there to create the topic
    return forward_to_the_only_one(std::move(request));
  if (brokers.empty())  // not "does not exist": offsets that are not found are begun anew
    return request.reply.send(rc::kServiceNotAvailable, fmt::format("no broker is known that has topic {}", topic));
  const BrokerAt& broker = brokers.front();
  if (broker.address.empty())
    return request.reply.send(rc::kServiceNotAvailable, fmt::format("no broker of {} answers", topic));
  if (reads && !sole_brokers_.is_settled(topic, broker.name, steady_now_ms()))
    return request.reply.send(
        rc::kServiceNotAvailable,
        fmt::format(
            "broker {} has topic {} only lately, and this may be meant for the one before it: try again in {} s",
            broker.name, topic, SoleBrokers::kSettledMs / 1'000));
  if (masters > 1 && is_half(request.command))
    // its end names no topic either, and would be for nobody: the producer would take for committed what is never received
    return refuse(std::move(request), fmt::format("of {} brokers", masters));
  forward_to(broker.address, std::move(request));
}

asio::awaitable<void> Forwarder::ask_every_broker(remoting::Request request, std::vector<BrokerAt> brokers) {
  std::erase_if(brokers, [](const BrokerAt& broker) { return broker.address.empty(); });
  if (brokers.empty()) co_return request.reply.send(rc::kServiceNotAvailable, "no broker of the topic answers");
  if (brokers.size() == 1) co_return forward_to(brokers.front().address, std::move(request));
  auto all = co_await fan_out(request.command, std::move(brokers));
  if (!all) co_return request.reply.fail(all.error());
  if (all->refusal) co_return request.reply.send(std::move(*all->refusal));
  succeed(std::move(request), std::move(all->answers.front().body));
}

// A cluster that does not answer fails the whole: the client would leave its queues there.
asio::awaitable<void> Forwarder::ask_each_cluster(remoting::Request request, std::string topic) {
  const auto reads = names_.reads_of(topic, request);
  const auto deadline = std::chrono::steady_clock::now() + BrokerDirectory::kPatience;
  std::vector<BrokerAt> whom;
  std::optional<Error> error;
  for (const UpstreamPtr& upstream : std::vector<UpstreamPtr>(upstreams_.all())) {
    if (reads && !routing::leads_to(*reads, upstream->name)) continue;
    std::vector<UpstreamPtr> alone{upstream};
    const TopicBrokers brokers = co_await brokers_of(topic, std::move(alone), true, deadline);
    if (brokers.error) error = brokers.error;
    if (brokers.error && brokers.error->code != Errc::not_found && !upstream->brokers.is_away())
      co_return request.reply.fail(*error);
    if (brokers.all.empty()) continue;
    const BrokerAt* any = any_of(brokers.all);
    if (any == nullptr)
      co_return request.reply.send(rc::kServiceNotAvailable,
                                   fmt::format("no broker of {} in cluster {} answers", topic, upstream->name));
    whom.push_back(*any);
  }
  if (whom.empty() && error) co_return request.reply.fail(*error);
  if (whom.empty())
    co_return request.reply.send(rc::kServiceNotAvailable, fmt::format("no broker of {} answers", topic));
  if (!reads && upstreams_.all().size() == 1) co_return forward_to(whom.front().address, std::move(request));
  auto all = co_await fan_out(request.command, std::move(whom));
  if (!all) co_return request.reply.fail(all.error());
  if (all->refusal) co_return request.reply.send(std::move(*all->refusal));
  const MayRead may_read = [&](std::string_view cluster, std::string_view broker) {
    const Upstream* owner = upstreams_.owner(broker);
    return owner != nullptr && owner->name == cluster &&
           (!reads || routing::destination_of(*reads, cluster, owner->labels_of(broker)) != nullptr);
  };
  succeed(std::move(request), merge_assignments(all->answers, may_read));
}

// One that was restarted knows those who have told it since, and others know the others.
const std::string* Forwarder::knows_members(const MeetingPlace& place) {
  const std::string* answers = nullptr;
  for (const std::string& address : place) {
    const Endpoint& endpoint = endpoints_.at(address);
    if (endpoint.health.is_ejected() || upstreams_.at(address).broker.empty()) continue;  // it has gone, and its queues
    if (answers == nullptr) answers = &address;
    const auto since = endpoint.up_since_ms();
    if (since && steady_now_ms() - *since >= members_known_after_.count()) return &address;
  }
  return answers;
}

void Forwarder::forward_to_group(remoting::Request request) {
  const auto session = session_of(request.from);
  std::set<std::string, std::less<>> brokers;
  if (session) {
    for (const MeetingPlace& place : session->introduction().meetings_of(request.command.fields.get("consumerGroup"))) {
      if (const std::string* address = knows_members(place)) brokers.insert(*address);
    }
  }
  if (brokers.size() == 1) return forward_to(*brokers.begin(), std::move(request));
  if (!upstreams_.masters().empty())
    return net::spawn(io_, "the members of a group", ask_for_members(std::move(request), std::move(brokers)));
  upstreams_.refresh([this, busy = std::make_unique<Session::Busy>(session), request = std::move(request),
                      brokers = std::move(brokers)]() mutable {
    net::spawn(io_, "the members of a group", ask_for_members(std::move(request), std::move(brokers)));
  });
}

// Of a group that this connection has said nothing of yet, as after a reconnect, all brokers are asked: its members tell them of themselves,
// whichever those are.
asio::awaitable<void> Forwarder::ask_for_members(remoting::Request request,
                                                 std::set<std::string, std::less<>> brokers) {
  const Session::Busy busy(session_of(request.from));
  std::vector<BrokerAt> whom;
  for (const UpstreamPtr& upstream : upstreams_.all()) {
    for (const auto& [name, broker] : upstream->brokers.brokers()) {
      const std::string* address = BrokerDirectory::address_of(broker, true);
      if (address == nullptr || endpoints_.at(*address).health.is_ejected()) continue;
      if (brokers.empty() || brokers.contains(*address)) whom.push_back({upstream, name, *address});
    }
  }
  if (whom.empty() || whom.size() < brokers.size())
    co_return request.reply.send(rc::kServiceNotAvailable, "a broker that knows members of the group does not answer");
  auto all = co_await fan_out(request.command, std::move(whom));
  if (!all) co_return request.reply.fail(all.error());
  if (all->answers.empty()) co_return request.reply.send(std::move(*all->refusal));  // none knows the group
  succeed(std::move(request), merge_lists(all->answers));
}

bool Forwarder::is_anothers_retry(const Session& session, const std::string& address,
                                  const wire::Command& request) const {
  if (upstreams_.all().size() < 2) return false;
  const std::string_view topic = request.fields.get(kind_of(request.code).topic_field);
  if (!topic.starts_with(queueing::kRetryPrefix)) return false;
  const std::string_view group = topic.substr(queueing::kRetryPrefix.size());
  return !session.introduction().is_at_home(group, upstreams_.at(address).cluster);
}

asio::awaitable<void> Forwarder::hold(remoting::Request request, std::chrono::milliseconds time) {
  asio::steady_timer timer(io_, time);
  co_await timer.async_wait(asio::use_awaitable);
  std::int64_t offset = 0;
  parse_number(request.command.fields.get("queueOffset"), offset);
  request.reply.send(Session::no_messages(offset, "another application's group of that name has this"));
}

void Forwarder::forward_to_the_only_one(remoting::Request request) {
  const auto masters = upstreams_.masters();
  if (masters.size() == 1) return forward_to(masters.front(), std::move(request));
  refuse(std::move(request), fmt::format("of {} brokers", masters.size()));
}

// One-way requests are refused to nobody but the log.
void Forwarder::refuse(remoting::Request request, std::string_view which) {
  const std::string why = fmt::format(
      "request {} ({}) does not say which {} it is for: ask the brokers' own name server, give each broker a port of "
      "its own (gantry proxy --broker-port NAME=PORT), or use a client that says it (Java from 5.0 on, for most)",
      request.command.code, wire::name_of_request(request.command.code), which);
  if (refused_log_.admit()) spdlog::warn("proxy: {}: {}", request.from->address(), why);
  request.reply.send(rc::kVersionNotSupported, why);
}

}  // namespace gantry::proxy
