#include "broker/handlers/pop_support.h"

#include "broker/topics.h"
#include "remoting/cancelling_peer.h"

namespace gantry::broker {

namespace code = wire::response_code;

Topic* topic_to_pop(BrokerContext& broker, remoting::Reply& reply, const std::string& name, std::int32_t max_messages,
                    std::int64_t invisible_ms) {
  Topic* topic = broker.topics.find(name);
  if (max_messages < 1 || max_messages > static_cast<std::int32_t>(Pops::kMessagesMax)) {
    reply.send(code::kInvalidParameter, fmt::format("maxMsgNums: expected 1 to {}, got {}", Pops::kMessagesMax, max_messages));
  } else if (invisible_ms < 1 || invisible_ms > kInvisibleMsMax) {
    reply.send(code::kInvalidParameter, fmt::format("invisibleTime: expected 1 to {} ms, got {}", kInvisibleMsMax, invisible_ms));
  } else if (topic == nullptr) {
    reply.send(code::kTopicNotExist, fmt::format("topic[{}] not exist", name));
  } else if (!topic->readable()) {
    reply.send(code::kNoPermission, fmt::format("the topic[{}] may not be read", name));
  } else {
    return topic;
  }
  return nullptr;
}

const wire::SubscriptionGroupConfig* group_to_pop(BrokerContext& broker, remoting::Reply& reply, const std::string& name) {
  const auto group = broker.groups.get(name);
  if (!group) {
    reply.send(code::kSubscriptionGroupNotExist, group.error().message);
  } else if (!(*group)->consume_enable) {
    reply.send(code::kNoPermission, fmt::format("consumer group {} may not consume", name));
  } else {
    return *group;
  }
  return nullptr;
}

Poller::Poller(remoting::Request& request, std::string_view group)
    : peer(std::move(request.from)),
      opaque(request.command.opaque),
      consumer{peer->id(), std::hash<std::string_view>{}(group), Arrivals::Clock::now()} {}

bool Poller::has_cancelled() const {
  const auto* cancelling = dynamic_cast<const remoting::CancellingPeer*>(peer.get());
  return cancelling != nullptr && cancelling->has_cancelled(opaque);
}

std::optional<Pops::Key> key_of_receipt(BrokerContext& broker, remoting::Reply& reply, const std::string& group,
                                        const std::string& topic, std::int32_t queue_id, std::int64_t offset) {
  Topic* found = broker.topics.find(topic);
  if (found == nullptr) {
    reply.send(code::kTopicNotExist, fmt::format("topic[{}] not exist", topic));
    return std::nullopt;
  }
  if (queue_id < 0 || queue_id >= found->config.read_queue_nums) {
    reply.send(code::kMessageIllegal, fmt::format("queueId[{}] is illegal, topic[{}] has {} queues to read", queue_id,
                                                  topic, found->config.read_queue_nums));
    return std::nullopt;
  }
  const store::Queue* queue = broker.topics.written_queue(*found, queue_id);
  if (queue == nullptr || offset < queue->min_offset() || offset > queue->max_offset()) {
    reply.send(code::kNoMessage,
               fmt::format("offset {} of topic[{}] queueId[{}] is not there", offset, topic, queue_id));
    return std::nullopt;
  }
  return Pops::Key{group, topic, queue_id};
}

}  // namespace gantry::broker
