#include "proxy/router/topic_router.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "net/clock.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/protocol/responses.h"
#include "proxy/router/fan_out.h"
#include "proxy/router/message_lookup.h"
#include "wire/code_names.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace asio = boost::asio;
namespace rc = wire::response_code;

namespace {

Error no_broker_available(std::string_view topic) {
  return {Errc::unavailable, fmt::format("no broker of topic {} is available", topic)};
}

}  // namespace

asio::awaitable<void> TopicRouter::route(ActiveRequest request) {
  const auto busy = request.session->keep_busy();
  // A filter's lookup must reach the broker that the request which it checks will reach.
  if (request.command.code == wire::request_code::kViewMessageById && !request.is_internal) {
    if (co_await look_up_message(context_, request)) co_return;
  }
  const RequestKind& kind = request.kind();
  if (kind.answered_by == AnsweredBy::any_broker) co_return to_any_master(std::move(request));
  auto topic = named_topic(request.command);
  if (!topic) co_return to_only_master(std::move(request));
  if (kind.answered_by == AnsweredBy::every_cluster)
    co_return co_await to_every_cluster(std::move(*topic), std::move(request));

  const auto deadline = std::chrono::steady_clock::now() + kDiscoveryTimeout;
  TopicBrokers brokers = co_await brokers_of(*topic, context_.clusters.all(), kind.reads, deadline);
  if (const auto barred = drop_barred(brokers.all, request)) co_return request.reply.fail(*barred);
  if (kind.answered_by == AnsweredBy::named_broker)
    co_return to_only_broker_of(*topic, brokers.all, std::move(request));
  if (brokers.all.empty() && brokers.error) co_return request.reply.fail(*brokers.error);
  if (kind.answered_by == AnsweredBy::every_broker)
    co_return co_await to_every_broker(std::move(brokers.all), std::move(request));
  const BrokerAt* broker = first_healthy(brokers.all);
  if (broker == nullptr) co_return request.reply.fail(no_broker_available(*topic));
  context_.dispatcher.forward(broker->address, std::move(request));
}

void TopicRouter::to_any_master(ActiveRequest&& request) {
  for (const std::string& address : context_.clusters.masters()) {
    if (!context_.pool.avoids(address) && !request.is_barred_from(context_.clusters.locate(address).broker))
      return context_.dispatcher.forward(address, std::move(request));
  }
  request.reply.send(rc::kServiceNotAvailable, "no broker is available");
}

void TopicRouter::to_only_master(ActiveRequest&& request) {
  const auto masters = context_.clusters.masters();
  if (masters.size() == 1) {
    const std::string broker = context_.clusters.locate(masters.front()).broker;
    if (request.is_barred_from(broker)) return request.reply.fail(barred_from(broker));
    return context_.dispatcher.forward(masters.front(), std::move(request));
  }
  if (request.kind().answered_by == AnsweredBy::name_server_admin)
    return request.reply.send(
        rc::kRequestCodeNotSupported,
        fmt::format("the proxy does not change name servers or show their settings: send {} to the real name server",
                    wire::name_of_request(request.command.code)));
  reject_ambiguous(request, fmt::format("{} brokers", masters.size()));
}

void TopicRouter::to_only_broker_of(const std::string& topic, const std::vector<BrokerAt>& brokers,
                                    ActiveRequest&& request) {
  const bool reads = request.kind().reads;
  if (brokers.size() > 1) return reject_ambiguous(request, fmt::format("the {} brokers of {}", brokers.size(), topic));
  if (brokers.empty()) {
    // A send may create the topic.
    if (!reads && !context_.clusters.has_missing_brokers()) return to_only_master(std::move(request));
    // "Not found" would make a consumer reset its offset.
    return request.reply.send(rc::kServiceNotAvailable, fmt::format("no broker is known that has topic {}", topic));
  }
  const BrokerAt& broker = brokers.front();
  if (broker.address.empty()) return request.reply.fail(no_broker_available(topic));
  if (reads && !sole_brokers_.is_settled(topic, broker.name, net::steady_now_ms()))
    return request.reply.send(
        rc::kServiceNotAvailable,
        fmt::format("topic {} has just moved to broker {}, and this request may be for the previous one: retry in {} s",
                    topic, broker.name, SoleBrokers::kSettledMs / 1'000));
  if (routing::routed_as(request.command.code) == routing::kSends && is_half_message(request.command)) {
    // Its one-way END_TRANSACTION names neither broker nor topic, so the commit would be lost without an error.
    const std::size_t masters = context_.clusters.masters().size();
    if (masters > 1) return reject_ambiguous(request, fmt::format("{} brokers", masters));
  }
  context_.dispatcher.forward(broker.address, std::move(request));
}

asio::awaitable<void> TopicRouter::to_every_broker(std::vector<BrokerAt> brokers, ActiveRequest request) {
  std::erase_if(brokers, [](const BrokerAt& broker) { return broker.address.empty(); });
  if (brokers.empty()) co_return request.reply.send(rc::kServiceNotAvailable, "no broker of the topic is available");
  if (brokers.size() == 1) co_return context_.dispatcher.forward(brokers.front().address, std::move(request));
  auto responses = co_await fan_out(context_.pool, request.command, std::move(brokers));
  if (!responses) co_return request.reply.fail(responses.error());
  if (responses->refusal) co_return request.reply.send(std::move(*responses->refusal));
  respond_with_body(request.reply, std::move(responses->answers.front().body));
}

// Merges queue assignments. One failed cluster fails the request, or the consumer would drop its queues there.
asio::awaitable<void> TopicRouter::to_every_cluster(std::string topic, ActiveRequest request) {
  const auto deadline = std::chrono::steady_clock::now() + kDiscoveryTimeout;
  const std::vector<ClusterPtr> clusters = context_.clusters.all();
  auto rule = context_.rules.find(routing::kReads, topic, request);
  std::vector<BrokerAt> targets;
  Error error = no_broker_available(topic);
  for (const ClusterPtr& cluster : clusters) {
    if (rule && !routing::leads_to(*rule, cluster->name)) continue;
    std::vector<ClusterPtr> only{cluster};
    TopicBrokers brokers = co_await brokers_of(topic, std::move(only), true, deadline);
    if (auto barred = drop_barred(brokers.all, request)) error = std::move(*barred);
    if (brokers.error) {
      error = *brokers.error;
      if (error.code != Errc::not_found && cluster->discovery->state() != DiscoveryState::down)
        co_return request.reply.fail(error);
    }
    if (brokers.all.empty()) continue;
    const BrokerAt* broker = first_healthy(brokers.all);
    if (broker == nullptr)
      co_return request.reply.fail(in_context("cluster " + cluster->name, no_broker_available(topic)));
    targets.push_back(*broker);
  }
  if (targets.empty()) co_return request.reply.fail(error);
  if (!rule) rule = context_.rules.find(routing::kReads, topic, request);  // The lookup may have loaded it.
  if (!rule && clusters.size() == 1 && !request.barred_brokers)
    co_return context_.dispatcher.forward(targets.front().address, std::move(request));

  auto responses = co_await fan_out(context_.pool, request.command, std::move(targets));
  if (!responses) co_return request.reply.fail(responses.error());
  if (responses->refusal) co_return request.reply.send(std::move(*responses->refusal));
  const MayRead may_read = [&](std::string_view cluster, std::string_view broker) {
    const Cluster* owner = context_.clusters.owner(broker);
    return owner != nullptr && owner->name == cluster && !request.is_barred_from(broker) &&
           (!rule || routing::destination_of(*rule, cluster, owner->labels_of(broker)) != nullptr);
  };
  respond_with_body(request.reply, merge_assignments(responses->answers, may_read));
}

const BrokerAt* TopicRouter::first_healthy(const std::vector<BrokerAt>& brokers) {
  const auto found = std::ranges::find_if(brokers, [&](const BrokerAt& broker) {
    return !broker.address.empty() && (brokers.size() == 1 || !context_.pool.avoids(broker.address));
  });
  return found == brokers.end() ? nullptr : &*found;
}

// Also logs, because the sender of a one-way request sees no response.
void TopicRouter::reject_ambiguous(ActiveRequest& request, std::string_view candidates) {
  const std::string reason = fmt::format(
      "request {} ({}) does not say which of {} it is for: give each broker its own port (gantry proxy --broker-ports "
      "FROM-TO or --broker-port NAME=PORT), or use the real name server. Java 4.9.8 and 5.1.4 or later name the broker "
      "when they send and consume; Java 5.0.0, Go and mqadmin do not",
      request.command.code, wire::name_of_request(request.command.code), candidates);
  if (ambiguous_log_.admit()) spdlog::warn("proxy: {}: {}", request.from->address(), reason);
  request.reply.send(rc::kVersionNotSupported, reason);
}

}  // namespace gantry::proxy
