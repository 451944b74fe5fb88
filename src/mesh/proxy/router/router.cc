#include "proxy/router/router.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "proxy/protocol/responses.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

void Router::route(ActiveRequest&& request) {
  if (OnDemandTopics* topics = context_.clusters.on_demand()) {
    const std::string_view topic = request.topic();
    // Filters probe a broker for retry topics that rarely exist, which must not fill the cache.
    const bool is_probe = request.is_internal && request.broker && queueing::is_retry_topic(topic);
    if (!topic.empty() && !is_probe && topics->is_pending(topic, request.command))
      return park_until_loaded(*topics, std::move(request));
  }
  route_loaded(std::move(request));
}

void Router::park_until_loaded(OnDemandTopics& topics, ActiveRequest&& request) {
  const auto parked = std::make_shared<ActiveRequest>(std::move(request));
  topics.load(std::string(parked->topic()), parked->command,
              [this, parked, busy = parked->session->keep_busy()](Result<void> loaded) {
                if (loaded) return route_loaded(std::move(*parked));
                context_.recorder.record(*parked, {});
                parked->reply.fail(loaded.error());
              });
}

void Router::route_loaded(ActiveRequest&& request) {
  const std::int32_t request_code = request.command.code;
  if (request.broker && request.is_barred_from(*request.broker)) [[unlikely]]
    return request.reply.fail(barred_from(*request.broker));
  if (context_.rules.rejects(request)) [[unlikely]] {
    context_.recorder.record(request, {});
    return request.reply.send(rc::kTopicNotExist,
                              "no route in the proxy's Envoy configuration lists this topic: add one, or a last route "
                              "with `match: {}` for all topics");
  }
  // A filter sends only retries, which stay on their broker whatever the routes say.
  if (routing::routed_as(request_code) == routing::kSends && !request.is_internal) {
    if (context_.config.failover_hold) return failover_hold_.send(std::move(request));
    return route_send(std::move(request), true);
  }

  const AnsweredBy answered_by = request.kind().answered_by;
  if (answered_by == AnsweredBy::name_server) {
    context_.recorder.record(request, {});
    request.session->registration().add_topic(request.topic());
    return context_.scope.spawn("a name server request", names_.answer(std::move(request)));
  }

  context_.recorder.record(request, request.broker_name());
  if (request_code == code::kHeartBeat) return groups_.heartbeat(std::move(request));
  if (request_code == code::kUnregisterClient) return groups_.unregister(std::move(request));
  if (answered_by == AnsweredBy::broker_of_group && !request.broker) return groups_.list_members(std::move(request));
  route_to_broker(std::move(request), true);
}

void Router::route_send(ActiveRequest&& request, bool may_wait) {
  // A rule can only be checked once the broker's cluster is known.
  const bool is_unknown =
      request.broker && context_.clusters.owner(*request.broker) == nullptr && !context_.rules.empty();
  if (is_unknown && (may_wait || context_.clusters.any_pending()))
    return wait_for_broker(std::move(request), &Router::route_send);

  const std::string_view topic = request.topic();
  request.session->registration().add_topic(topic);
  if (auto ruling = balancer_.ruling_of(request, topic); ruling.route)
    return balancer_.send(std::move(request), std::move(ruling));
  context_.recorder.record(request, request.broker_name());
  route_to_broker(std::move(request), !is_unknown);
}

void Router::route_to_broker(ActiveRequest&& request, bool may_wait) {
  if (!request.broker) return context_.scope.spawn("a request that names no broker", topics_.route(std::move(request)));
  if (const std::string* address = context_.clusters.address(*request.broker, request.kind().reads))
    return context_.dispatcher.forward(*address, std::move(request));
  if (may_wait) return wait_for_broker(std::move(request), &Router::route_to_broker);
  const std::string reason = no_such_broker(*request.broker);
  if (unknown_broker_log_.admit()) spdlog::warn("proxy: {}: request rejected: {}", request.from->address(), reason);
  request.reply.send(rc::kServiceNotAvailable, reason);
}

void Router::wait_for_broker(ActiveRequest&& request, void (Router::*resume)(ActiveRequest&&, bool)) {
  const auto parked = std::make_shared<ActiveRequest>(std::move(request));
  context_.clusters.wait_for_broker(
      *parked->broker, parked->kind().reads,
      [this, resume, parked, busy = parked->session->keep_busy()] { (this->*resume)(std::move(*parked), false); });
}

}  // namespace gantry::proxy
