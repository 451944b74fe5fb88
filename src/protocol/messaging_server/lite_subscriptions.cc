// A lite consumer's subscriptions. The brokers keep them under its client ID, so they hold at every replica, and the
// client sends all of them again every 30 s.
#include <utility>

#include "messaging/lite.h"
#include "messaging_server/handlers.h"
#include "queueing/lite_topics.h"
#include "wire/codes.h"

namespace gantry::messaging_server {
namespace {

// Each broker keeps the lite topics that it stores. `call` gets the last failure, and can be null.
void send_to_readable_brokers(ClientPeer& peer, const messaging::TopicRoute& route, const wire::Command& request,
                              const CallPtr& call) {
  struct Progress {
    std::size_t remaining = 0;
    Outcome<void> outcome;
  };
  const auto progress = std::make_shared<Progress>();
  for (const messaging::BrokerQueues& broker : route.brokers) {
    if (broker.readable == 0) continue;
    ++progress->remaining;
    wire::Command addressed = request;
    addressed.fields.add("bname", broker.name);
    peer.call(std::move(addressed), [progress, call, name = broker.name](wire::Command&& response) {
      if (response.code == wire::response_code::kRequestCodeNotSupported) {
        progress->outcome = reject(v2::NOT_IMPLEMENTED, "broker {}: lite topics need RocketMQ 5.5", name);
      } else if (response.code != wire::response_code::kSuccess) {
        progress->outcome = std::unexpected(messaging::failure_of(response));
      }
      if (--progress->remaining == 0 && call) respond_with_status(*call, progress->outcome);
    });
  }
  if (progress->remaining == 0 && call) respond(*call, Failure{v2::FORBIDDEN, "the topic is not readable"});
}

Outcome<void> check_change(const Client& client, const wire::SubscriptionGroupConfig& settings,
                           const wire::LiteSubscriptionChange& change) {
  constexpr std::int64_t kSlack = 300;  // As in Apache's proxy. Clients enforce the exact quota.
  if (auto valid = check_lite_group(client, settings, change.group, change.topic); !valid) return valid;
  const std::int32_t quota = messaging::lite_quota_of(settings);
  if (std::ssize(change.lite_topics) <= quota + kSlack) return {};
  return reject(v2::LITE_SUBSCRIPTION_QUOTA_EXCEEDED, "a consumer of group {} can subscribe to {} lite topics",
                change.group, quota);
}

}  // namespace

Outcome<void> check_lite_group(const Client& client, const wire::SubscriptionGroupConfig& settings,
                               const std::string& group, const std::string& topic) {
  if (client.peer->context().config.infers_lite() && messaging::lite_parent_of(settings).empty()) return {};
  return messaging::check_lite_parent(settings, group, topic);
}

Outcome<void> sync_lite_subscription(const ClientPtr& client, const CallPtr& call,
                                     v2::SyncLiteSubscriptionRequest& request) {
  const auto topic = client->topic_name(request.topic());
  if (!topic) return std::unexpected(topic.error());
  const auto group = client->group_name(request.group());
  if (!group) return std::unexpected(group.error());
  auto change = messaging::subscription_change_of(request);
  if (!change) return std::unexpected(change.error());
  change->client_id = client->peer->identity().client_id;
  change->group = client->lite_group = *group;
  change->topic = client->lite_parent = *topic;
  client->is_lite = true;
  client->metadata->group(
      *group, *topic,
      [client, call, topic = *topic, change = std::move(*change)](const Metadata::Group& settings) mutable {
        if (!settings) return respond(*call, settings.error());
        if (const auto valid = check_change(*client, **settings, change); !valid) return respond(*call, valid.error());
        client->metadata->route(
            topic, Freshness::cached,
            [client, call, command = messaging::subscription_request(std::move(change))](const Metadata::Route& route) {
              if (!route) return respond(*call, route.error());
              send_to_readable_brokers(*client->peer, **route, command, call);
            });
      });
  return {};
}

void drop_lite_subscriptions(Client& client) {
  if (client.lite_parent.empty()) return;
  const auto route = client.metadata->peek_route(client.lite_parent);
  if (!route) return;  // The brokers expire them.
  const wire::Command request = messaging::subscription_request({.action = "COMPLETE_REMOVE",
                                                                 .client_id = client.peer->identity().client_id,
                                                                 .group = std::exchange(client.lite_group, {}),
                                                                 .topic = std::exchange(client.lite_parent, {})});
  send_to_readable_brokers(*client.peer, *route, request, nullptr);
}

void notify_unsubscribed(const Client& client, const wire::Command& notice) {
  const CallPtr stream = client.telemetry.lock();
  const std::string_view lite_topic = notice.fields.get(wire::kLiteTopicField);
  if (!stream || !stream->is_writable() || !queueing::is_valid_lite_topic(lite_topic)) return;
  v2::TelemetryCommand command;
  command.mutable_notify_unsubscribe_lite_command()->set_lite_topic(std::string(lite_topic));
  stream->send(command.SerializeAsString());
}

}  // namespace gantry::messaging_server
