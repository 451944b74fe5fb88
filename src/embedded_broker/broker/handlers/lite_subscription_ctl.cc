// LITE_SUBSCRIPTION_CTL (200071). Rule: org.apache.rocketmq.broker.processor.LiteSubscriptionCtlProcessor.
#include <algorithm>

#include "broker/config.h"
#include "broker/groups.h"
#include "broker/handlers/handlers.h"
#include "broker/lite_topics.h"
#include "queueing/lite_topics.h"
#include "queueing/topic_names.h"

namespace gantry::broker {
namespace {

using LiteGroup = wire::SubscriptionGroupConfig;

bool has_attribute(const LiteGroup& group, const char* name, std::string_view value) {
  return queueing::attribute_of(group.attributes, name) == value;
}

// Apache's brokers need the parent topic among the group's settings. Here the first subscription puts it there.
Result<const LiteGroup*> lite_group_of(BrokerContext& broker, const wire::LiteSubscriptionChange& change) {
  auto group = broker.groups.get(change.group);
  if (!group) return group;
  if (!(*group)->consume_enable)
    return fail(Errc::permission_denied, "consumer group {} may not consume", change.group);
  const std::string_view parent = queueing::attribute_of((*group)->attributes, queueing::attribute::kLiteParent);
  if (parent == change.topic) return group;
  if (!parent.empty() || broker.config.grpc.is_strict)
    return fail(Errc::invalid_argument, "group {} is not bound to topic {}", change.group, change.topic);
  LiteGroup bound = **group;
  bound.attributes[queueing::attribute::kLiteParent] = change.topic;
  if (auto put = broker.groups.put(std::move(bound)); !put) return std::unexpected(put.error());
  return broker.groups.get(change.group);
}

void rewind(BrokerContext& broker, const LiteTopics::Key& key) {
  broker.lite.seek(key, {"POLICY", wire::LiteOffsetOption::kMin});
}

void take_over(BrokerContext& broker, const LiteGroup& group, const LiteSubscriber& successor,
               const std::string& queue) {
  for (LiteSubscriber* other : broker.lite.subscribers().of_queue(queue, successor.group)) {
    if (other == &successor) continue;
    broker.lite.subscribers().unsubscribe(*other, queue);
    if (has_attribute(group, queueing::attribute::kLiteRewindsOnTakeover, "true"))
      rewind(broker, {queue, other->group});
    wire::Command notice = wire::make_request(wire::request_code::kNotifyUnsubscribeLite);
    notice.fields.add(wire::kLiteTopicField, queueing::lite_topic_of_queue(queue));
    notice.fields.add("consumerGroup", other->group);
    notice.fields.add("clientId", other->client_id);
    if (const auto peer = other->peer.lock()) peer->send_oneway(std::move(notice));
  }
}

void apply_change(BrokerContext& broker, const LiteGroup& group, LiteSubscriber& subscriber,
                  const wire::LiteSubscriptionChange& change, const std::set<std::string>& queues) {
  LiteSubscribers& subscribers = broker.lite.subscribers();
  if (change.action == "COMPLETE_ADD") {
    for (const std::string& former : std::vector(subscriber.queues.begin(), subscriber.queues.end())) {
      if (!queues.contains(former)) subscribers.unsubscribe(subscriber, former);
    }
  }
  for (const std::string& queue : queues) {
    if (change.action == "PARTIAL_REMOVE") {
      if (subscribers.unsubscribe(subscriber, queue) &&
          has_attribute(group, queueing::attribute::kLiteRewindsOnUnsubscribe, "true"))
        rewind(broker, {queue, change.group});
      continue;
    }
    if (change.action == "PARTIAL_ADD") {
      if (has_attribute(group, queueing::attribute::kLiteModel, "Exclusive"))
        take_over(broker, group, subscriber, queue);
      if (change.offset_option) broker.lite.seek({queue, change.group}, *change.offset_option);
    }
    broker.lite.subscribe(subscriber, queue);
  }
  broker.lite.wake(subscriber);
}

Result<void> change_subscription(BrokerContext& broker, const remoting::Request& request,
                                 const wire::LiteSubscriptionChange& change) {
  constexpr std::size_t kClientIdBytesMax = 1'024;
  LiteSubscribers& subscribers = broker.lite.subscribers();
  LiteSubscriber* known = subscribers.find(change.group, change.client_id);
  if (change.action == "COMPLETE_REMOVE") {
    if (known != nullptr) subscribers.remove(*known);
    return {};
  }
  if (change.action != "PARTIAL_ADD" && change.action != "PARTIAL_REMOVE" && change.action != "COMPLETE_ADD")
    return fail(Errc::invalid_argument, "unknown subscription action {:?}", change.action.substr(0, 32));
  if (!queueing::is_valid_topic(change.topic) || change.client_id.size() > kClientIdBytesMax ||
      !std::ranges::all_of(change.lite_topics, queueing::is_valid_lite_topic))
    return fail(Errc::invalid_argument, "the topic, a lite topic or the client ID is not valid");
  const auto group = lite_group_of(broker, change);
  if (!group) return std::unexpected(group.error());

  std::set<std::string> queues;
  if (!(*group)->attributes.contains(queueing::attribute::kLiteWildcard)) {
    for (const std::string& name : change.lite_topics) queues.insert(queueing::lite_queue(change.topic, name));
  } else if (change.action == "COMPLETE_ADD") {
    queues.insert(queueing::lite_queue(change.topic, ""));
  } else {
    return fail(Errc::invalid_argument, "group {} reads all lite topics, and cannot choose some", change.group);
  }
  std::size_t added = known == nullptr ? 1 : 0;
  for (const std::string& queue : queues)
    added += change.action != "PARTIAL_REMOVE" && (known == nullptr || !known->queues.contains(queue)) ? 1 : 0;
  if (added > 0 && subscribers.size() + added > broker.config.lite_subscriptions_max)
    return fail(Errc::resource_exhausted, "the broker holds at most {} lite subscriptions",
                broker.config.lite_subscriptions_max);
  LiteSubscriber& subscriber = subscribers.open(change.group, change.client_id, change.topic);
  subscriber.peer = request.from;
  subscriber.seen_ms = broker.now_ms();
  apply_change(broker, **group, subscriber, change, queues);
  return {};
}

}  // namespace

void handle_lite_subscription_ctl(BrokerContext& broker, remoting::Request request) {
  namespace code = wire::response_code;
  const auto body = wire::decode_body<wire::LiteSubscriptionCtlRequestBody>(request.command.body);
  if (!body) return request.reply.fail(body.error());
  for (const wire::LiteSubscriptionChange& change : body->changes) {
    const auto changed = change_subscription(broker, request, change);
    if (changed) continue;
    switch (changed.error().code) {
      case Errc::resource_exhausted:
        return request.reply.send(code::kLiteSubscriptionQuotaExceeded, changed.error().message);
      case Errc::not_found: return request.reply.send(code::kSubscriptionGroupNotExist, changed.error().message);
      default: return request.reply.send(code::kIllegalOperation, changed.error().message);
    }
  }
  broker.reply_when_durable(std::move(request.reply));
}

}  // namespace gantry::broker
