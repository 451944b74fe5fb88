// The calls with which a client starts, stays registered and stops.
#include <utility>

#include "messaging/client_settings.h"
#include "messaging/lite.h"
#include "messaging/retry_policy.h"
#include "messaging_server/handlers.h"

namespace gantry::messaging_server {
namespace {

Outcome<void> check_endpoints(const v2::Endpoints& endpoints) {
  constexpr std::size_t kBytesMax = 4'096;  // They are repeated for every queue.
  if (endpoints.addresses_size() > 0 && endpoints.ByteSizeLong() <= kBytesMax) return {};
  return reject(v2::ILLEGAL_ACCESS_POINT, "expected the client's endpoints, in at most {} bytes", kBytesMax);
}

std::string_view language_of(const rpc::Call& call) {
  return rpc::find_metadata(call.metadata(), "x-mq-language").value_or("");
}

std::string_view version_of(const rpc::Call& call) {
  return rpc::find_metadata(call.metadata(), "x-mq-client-version").value_or("");
}

// The Node client waits for ever at start-up if its settings arrive before its last route.
void repeat_settings(Context& context, rpc::Call& call, const std::string& settings) {
  for (const int seconds : {1, 5}) {
    context.scope.after(std::chrono::seconds(seconds), [weak = call.weak_from_this(), settings] {
      if (const CallPtr stream = weak.lock(); stream && stream->is_writable()) stream->send(settings);
    });
  }
}

void send_settings(Client& client, rpc::Call& call, v2::Settings settings) {
  if (settings.client_type() != v2::PRODUCER)
    messaging::adapt_retry_policy(*settings.mutable_backoff_policy(), language_of(call), version_of(call));
  v2::TelemetryCommand command;
  messaging::set_ok(*command.mutable_status());
  *command.mutable_settings() = std::move(settings);
  const std::string bytes = command.SerializeAsString();
  call.send(bytes);
  if (language_of(call) == messaging::kNodeLanguage && !std::exchange(client.has_settings, true))
    repeat_settings(client.peer->context(), call, bytes);
}

Outcome<void> on_producer_settings(Client& client, rpc::Call& call, v2::Settings& settings) {
  for (const v2::Resource& resource : settings.publishing().topics()) {
    const auto topic = client.topic_name(resource);
    if (!topic) return std::unexpected(topic.error());
    client.registration.add_producer(*topic);
  }
  client.registration.set_reachable(true);
  send_settings(client, call,
                messaging::producer_settings(std::move(settings), client.peer->context().config.body_bytes_max));
  return {};
}

Outcome<void> check_kind_of_group(const Client& client, const wire::SubscriptionGroupConfig& settings,
                                  const std::string& group, const std::string& topic) {
  if (client.is_lite == true) return check_lite_group(client, settings, group, topic);
  if (!client.peer->context().config.is_strict || messaging::lite_parent_of(settings).empty()) return {};
  return reject(v2::ILLEGAL_CONSUMER_GROUP, "{} is a lite group: use a lite consumer", group);
}

Outcome<void> on_consumer_settings(const ClientPtr& client, const CallPtr& call, v2::Settings& settings) {
  const v2::Subscription& stated = settings.subscription();
  const auto group = client->group_name(stated.group());
  if (!group) return std::unexpected(group.error());
  Registration::Subscriptions subscriptions;
  for (const v2::SubscriptionEntry& entry : stated.subscriptions()) {
    const auto subscription = client->subscription(entry.topic(), entry.expression());
    if (!subscription) return std::unexpected(subscription.error());
    if (subscriptions.size() < Registration::kTopicsMax) subscriptions[subscription->topic] = *subscription;
  }
  const std::string topic = subscriptions.empty() ? std::string() : subscriptions.begin()->first;
  for (const auto& [name, subscription] : subscriptions) client->leases->join(client, *group, name);
  client->registration.set_subscriptions(*group, std::move(subscriptions));
  const bool is_simple = messaging::is_simple_consumer(settings.client_type());
  client->is_lite = messaging::is_lite_consumer(settings.client_type());
  if (is_simple && stated.has_long_polling_timeout()) client->wait_ms = messaging::to_ms(stated.long_polling_timeout());
  // An ordinary simple consumer uses none of its group's settings itself.
  if (topic.empty() || (settings.client_type() == v2::SIMPLE_CONSUMER && !client->peer->context().config.is_strict)) {
    send_settings(*client, *call, messaging::consumer_settings(std::move(settings), {}));
    return {};
  }
  call->pause_reading();
  client->metadata->group(
      *group, topic,
      [client, call, name = *group, topic, settings = std::move(settings)](const Metadata::Group& config) mutable {
        if (!config) return fail_telemetry(*call, config.error());
        if (const auto valid = check_kind_of_group(*client, **config, name, topic); !valid)
          return fail_telemetry(*call, valid.error());
        send_settings(*client, *call, messaging::consumer_settings(std::move(settings), **config));
        call->resume_reading();
      });
  return {};
}

}  // namespace

Outcome<void> query_route(const ClientPtr& client, const CallPtr& call, v2::QueryRouteRequest& request) {
  const auto topic = client->topic_name(request.topic());
  if (!topic) return std::unexpected(topic.error());
  if (auto valid = check_endpoints(request.endpoints()); !valid) return valid;
  const v2::MessageType newest_known = messaging::newest_type_known_to(language_of(*call), version_of(*call));
  client->metadata->route(*topic, Freshness::current,
                          [call, newest_known, request = std::move(request)](const Metadata::Route& route) {
                            if (!route) return respond(*call, route.error());
                            respond(*call, messaging::route_response(request, **route, newest_known));
                          });
  return {};
}

Outcome<void> query_assignment(const ClientPtr& client, const CallPtr& call, v2::QueryAssignmentRequest& request) {
  const auto topic = client->topic_name(request.topic());
  if (!topic) return std::unexpected(topic.error());
  const auto group = client->group_name(request.group());
  if (!group) return std::unexpected(group.error());
  if (auto valid = check_endpoints(request.endpoints()); !valid) return valid;
  client->metadata->group(
      *group, *topic,
      [client, call, topic = *topic, request = std::move(request)](const Metadata::Group& config) mutable {
        if (!config) return respond(*call, config.error());
        const bool fifo = (*config)->consume_message_orderly && !client->reads_lite_topics(**config);
        client->metadata->route(topic, Freshness::cached,
                                [call, fifo, request = std::move(request)](const Metadata::Route& route) {
                                  if (!route) return respond(*call, route.error());
                                  respond(*call, messaging::assignment_response(request, **route, fifo));
                                });
      });
  return {};
}

Outcome<void> heartbeat(const ClientPtr& client, const CallPtr& call, v2::HeartbeatRequest& request) {
  if (request.client_type() != v2::CLIENT_TYPE_UNSPECIFIED)
    client->is_lite = messaging::is_lite_consumer(request.client_type());
  client->registration.send_heartbeat();
  respond_with_status(*call, {});
  return {};
}

Outcome<void> terminate_client(const ClientPtr& client, const CallPtr& call,
                               v2::NotifyClientTerminationRequest& /*request*/) {
  drop_lite_subscriptions(*client);
  client->leases->leave();
  client->on_termination();
  respond_with_status(*call, {});
  return {};
}

Outcome<void> on_telemetry(const ClientPtr& client, const CallPtr& call, v2::TelemetryCommand& command) {
  if (!command.has_settings()) return {};
  client->telemetry = call;
  client->telemetry_connection = call->peer().connection;
  call->on_gone = [weak = std::weak_ptr(client), stream = call.get()] {
    const ClientPtr owner = weak.lock();
    if (owner && owner->telemetry.lock().get() == stream) owner->registration.set_reachable(false);
  };
  v2::Settings& settings = *command.mutable_settings();
  switch (settings.client_type()) {
    case v2::PRODUCER: return on_producer_settings(*client, *call, settings);
    case v2::PUSH_CONSUMER:
    case v2::LITE_PUSH_CONSUMER:
    case v2::LITE_SIMPLE_CONSUMER:
    case v2::SIMPLE_CONSUMER: return on_consumer_settings(client, call, settings);
    case v2::CLIENT_TYPE_UNSPECIFIED: return reject(v2::UNRECOGNIZED_CLIENT_TYPE, "the settings name no client type");
    default: return reject(v2::NOT_IMPLEMENTED, "pull consumers are not supported: use a push or simple consumer");
  }
}

// Clients report the gRPC status of this stream, and ignore the one in a command.
void fail_telemetry(rpc::Call& call, const Failure& failure) {
  v2::StatusResponse response;
  messaging::set_failure(*response.mutable_status(), failure);
  call.send(response.SerializeAsString());
  rpc::Code code = failure.code < v2::TOO_MANY_REQUESTS ? rpc::Code::invalid_argument : rpc::Code::unavailable;
  if (failure.code == v2::UNAUTHORIZED) code = rpc::Code::unauthenticated;
  if (failure.code == v2::FORBIDDEN) code = rpc::Code::permission_denied;
  if (failure.code == v2::NOT_IMPLEMENTED) code = rpc::Code::unimplemented;
  call.finish({code, response.status().message()});
}

}  // namespace gantry::messaging_server
