// POP_LITE_MESSAGE (200070), with long polling. Rule: org.apache.rocketmq.broker.processor.PopLiteMessageProcessor.
#include <fmt/format.h>

#include <algorithm>

#include "broker/groups.h"
#include "broker/handlers/handlers.h"
#include "broker/handlers/pop_support.h"
#include "broker/lite_topics.h"
#include "wire/headers/pop.h"

namespace gantry::broker {
namespace {

struct LitePop {
  remoting::Reply reply;
  Poller poller;
  wire::PopLiteMessageRequestHeader header;
  Arrivals::Clock::time_point deadline;
};

void respond_to_lite_pop(BrokerContext& broker, LitePop& pop, LiteTopics::Found found, std::int64_t pop_time_ms,
                         std::int32_t code) {
  const wire::PopMessageResponseHeader header{.pop_time_ms = pop_time_ms,
                                              .invisible_time_ms = pop.header.invisible_time_ms,
                                              .revive_queue_id = wire::kPopOrderReviveQueue,
                                              .order_count_info = fmt::to_string(fmt::join(found.deliveries, ";"))};
  wire::Command response = response_with(pop.reply, header, code, found.body.empty() ? "NO_MESSAGE_IN_QUEUE" : "FOUND");
  if (found.body.empty()) return pop.reply.send(std::move(response));
  broker.counters.count_out(found.deliveries.size(), found.body.size());
  if (Topic* parent = broker.topics.find(pop.header.topic))
    parent->delivered[pop.header.consumer_group].add(found.deliveries.size(), found.body.size());
  response.body = std::move(found.body);
  broker.reply_when_durable(std::move(pop.reply), std::move(response));
}

// It also waits if the client has no subscription yet.
void serve_lite_pop(BrokerContext& broker, const std::shared_ptr<LitePop>& pop) {
  namespace code = wire::response_code;
  if (!pop->poller.peer->is_open()) return;
  const wire::PopLiteMessageRequestHeader& header = pop->header;
  const std::int64_t now_ms = broker.now_ms();
  LiteTopics::Found found;
  LiteSubscriber* subscriber = broker.lite.subscribers().find(header.consumer_group, header.client_id);
  if (subscriber != nullptr && subscriber->parent == header.topic) {
    subscriber->seen_ms = now_ms;
    found =
        broker.lite.take(*subscriber, static_cast<std::size_t>(header.max_messages), now_ms, header.invisible_time_ms);
  }
  if (found.error) broker.unreadable(header.topic, 0, *found.error);
  if (!found.body.empty()) return respond_to_lite_pop(broker, *pop, std::move(found), now_ms, code::kSuccess);
  if (found.error) return pop->reply.send(code::kSystemError, found.error->message);
  if (Arrivals::Clock::now() >= pop->deadline)
    return respond_to_lite_pop(broker, *pop, {}, now_ms, code::kPollingTimeout);
  auto woken = [&broker, pop](bool) {
    if (pop->poller.has_cancelled())
      return respond_to_lite_pop(broker, *pop, {}, broker.now_ms(), code::kPollingTimeout);
    serve_lite_pop(broker, pop);
  };
  const auto waits = broker.arrivals.wait(LiteSubscribers::key_of(header.consumer_group, header.client_id), 0,
                                          pop->deadline, std::move(woken), pop->poller.consumer);
  if (!waits) respond_to_lite_pop(broker, *pop, {}, now_ms, code::kPollingFull);
}

}  // namespace

void handle_pop_lite_message(BrokerContext& broker, remoting::Request request) {
  auto header = wire::decode_header<wire::PopLiteMessageRequestHeader>(request.command.fields);
  if (!header) return request.reply.fail(header.error());
  if (topic_to_pop(broker, request.reply, header->topic, header->max_messages, header->invisible_time_ms) == nullptr ||
      group_to_pop(broker, request.reply, header->consumer_group) == nullptr)
    return;
  const auto wait = std::chrono::milliseconds(std::clamp<std::int64_t>(header->poll_time_ms, 0, kPollMsMax));
  Poller poller(request, header->consumer_group);
  serve_lite_pop(broker, std::make_shared<LitePop>(std::move(request.reply), std::move(poller), std::move(*header),
                                                   Arrivals::Clock::now() + wait));
}

}  // namespace gantry::broker
