// The AdminQueries that look into queues and subscriptions without changing them.
#include "rocketmq/admin.h"
#include "rocketmq/client_endpoint.h"
#include "wire/bodies/assignment.h"
#include "wire/body_json.h"
#include "wire/codes.h"
#include "wire/headers/admin.h"
#include "wire/headers/group.h"
#include "wire/headers/offset.h"
#include "wire/headers/pull.h"
#include "wire/message.h"
#include "wire/pop_receipt.h"

namespace gantry::rocketmq {

namespace {

// Every broker has this group for administrators. A pull in the measured group's name would move its pull offset.
constexpr const char* kPeekGroup = "TOOLS_CONSUMER";

struct SubscriptionResponse {
  std::optional<wire::SubscriptionData> subscription;

  static constexpr auto table() {
    return std::tuple{wire::field_or("subscriptionData", &SubscriptionResponse::subscription)};
  }
};

struct RequestModesResponse {
  std::map<std::string, std::map<std::string, wire::SetMessageRequestModeRequestBody>> by_topic_and_group;

  static constexpr auto table() {
    return std::tuple{wire::field_or("messageRequestModeMap", &RequestModesResponse::by_topic_and_group)};
  }
};

wire::Command min_offset_request(std::string topic, std::int32_t queue_id) {
  wire::GetMinOffsetRequestHeader header;
  header.topic = std::move(topic);
  header.queue_id = queue_id;
  return wire::make_request(wire::request_code::kGetMinOffset, header);
}

}  // namespace

boost::asio::awaitable<Result<std::int64_t>> AdminQueries::min_offset(std::string address, std::string topic,
                                                                      std::int32_t queue_id) {
  const auto response = co_await call_ok(address, min_offset_request(topic, queue_id));
  if (!response) co_return std::unexpected(response.error());
  const auto header = wire::decode_header<wire::GetMinOffsetResponseHeader>(response->fields);
  if (!header) co_return std::unexpected(header.error());
  co_return std::max<std::int64_t>(0, header->offset);
}

boost::asio::awaitable<Result<std::int64_t>> AdminQueries::max_offset(std::string address, MessageQueue queue) {
  wire::GetMaxOffsetRequestHeader request;
  request.topic = std::move(queue.topic);
  request.queue_id = queue.queue_id;
  const auto response = co_await call_ok(address, wire::make_request(wire::request_code::kGetMaxOffset, request));
  if (!response) co_return std::unexpected(response.error());
  const auto header = wire::decode_header<wire::GetMaxOffsetResponseHeader>(response->fields);
  if (!header) co_return std::unexpected(header.error());
  co_return std::max<std::int64_t>(0, header->offset);
}

// For retry and dead-letter topics, which have few queues.
boost::asio::awaitable<Result<wire::TopicStatsTable>> AdminQueries::topic_stats_of_client(std::string address,
                                                                                          std::string topic) {
  const std::string broker = split_endpoint(address).value_or(BrokerBehindEndpoint{}).broker;
  const auto route = co_await cluster_->route(topic, Freshness::cached, deadline_);
  if (!route) co_return std::unexpected(route.error());
  const wire::QueueData* queues = route->find_queues(broker);
  if (queues == nullptr) co_return fail(Errc::not_found, "broker {} does not have topic {}", broker, topic);
  wire::TopicStatsTable stats;
  for (std::int32_t id = 0; id < queues->read_queue_nums; ++id) {
    const MessageQueue queue{broker, id, topic};
    const auto begin = co_await min_offset(address, topic, id);
    if (!begin) co_return std::unexpected(begin.error());
    const auto end = co_await max_offset(address, queue);
    if (!end) co_return std::unexpected(end.error());
    stats.offset_table[queue].min_offset = *begin;
    stats.offset_table[queue].max_offset = *end;
  }
  co_return stats;
}

// A consumer may list its group's members, but not their subscriptions. An empty group gets an error, not a list.
boost::asio::awaitable<Result<wire::ConsumerConnection>> AdminQueries::members_of_client(std::string address,
                                                                                         std::string group) {
  wire::Command request = wire::make_request(wire::request_code::kGetConsumerListByGroup);
  request.fields.add("consumerGroup", group);
  const auto response = co_await call_ok(address, std::move(request));
  if (!response) co_return std::unexpected(response.error());
  const auto members = wire::decode_body<wire::GetConsumerListByGroupResponseBody>(response->body);
  if (!members) co_return std::unexpected(members.error());
  wire::ConsumerConnection connection;
  connection.consume_type.clear();
  for (const std::string& id : members->consumer_id_list) connection.connection_set.push_back({{}, id});
  co_return connection;
}

boost::asio::awaitable<Result<wire::QueryConsumeQueueResponseBody>> AdminQueries::queue_index(std::string address,
                                                                                              MessageQueue queue,
                                                                                              std::int64_t offset,
                                                                                              std::int32_t count) {
  wire::QueryConsumeQueueRequestHeader header;
  header.topic = queue.topic;
  header.queue_id = queue.queue_id;
  header.index = offset;
  header.count = count;
  const auto response = co_await call_ok(address, wire::make_request(wire::request_code::kQueryConsumeQueue, header));
  if (!response) co_return std::unexpected(response.error());
  // So a broker responds for entries that have moved to tiered storage.
  if (response->body.empty()) co_return fail(Errc::not_found, "broker {} has no index entry at {}", address, offset);
  co_return wire::decode_body<wire::QueryConsumeQueueResponseBody>(response->body);
}

boost::asio::awaitable<Result<Peeked>> AdminQueries::peek(std::string address, MessageQueue queue, std::int64_t offset,
                                                          std::int32_t count, wire::SubscriptionData subscription) {
  wire::PullMessageRequestHeader header;
  header.consumer_group = kPeekGroup;
  header.topic = queue.topic;
  header.broker_name = queue.broker_name;
  header.queue_id = queue.queue_id;
  header.queue_offset = offset;
  header.max_messages = count;
  header.sys_flag = wire::pull_flag::kSubscription;
  header.subscription = subscription.sub_string;
  header.expression_type = subscription.expression_type;
  const auto response = co_await call(address, wire::make_request(wire::request_code::kPullMessage, header));
  if (!response) co_return std::unexpected(response.error());
  if (response->code != wire::response_code::kSuccess && response->code != wire::response_code::kPullNotFound &&
      response->code != wire::response_code::kPullRetryImmediately) {
    co_return std::unexpected(error_of_response(*response, "broker " + address));
  }
  // A broker that redirects the pull to another replica advances the offset, but withholds the messages.
  if (response->code != wire::response_code::kSuccess && response->remark == "FOUND") {
    co_return fail(Errc::unavailable, "broker {} redirected the pull to another replica", address);
  }
  const auto fields = wire::decode_header<wire::PullMessageResponseHeader>(response->fields);
  if (!fields) co_return std::unexpected(fields.error());
  Peeked peeked;
  peeked.next_offset = fields->next_begin_offset;
  const auto decoded = wire::for_each_message(response->body, [&](const wire::MessageView& message) {
    peeked.messages.push_back({message.queue_offset, std::max<std::int64_t>(0, message.store_timestamp_ms)});
  });
  if (!decoded) co_return std::unexpected(decoded.error());
  co_return peeked;
}

boost::asio::awaitable<Result<wire::SubscriptionData>> AdminQueries::subscription(std::string address,
                                                                                  std::string group,
                                                                                  std::string topic) {
  wire::QuerySubscriptionByConsumerRequestHeader header;
  header.group = group;
  header.topic = topic;
  const auto response =
      co_await call_ok(address, wire::make_request(wire::request_code::kQuerySubscriptionByConsumer, header));
  if (!response) co_return std::unexpected(response.error());
  auto body = wire::decode_body<SubscriptionResponse>(response->body);
  if (!body) co_return std::unexpected(body.error());
  if (!body->subscription) co_return fail(Errc::not_found, "group {} does not subscribe to {}", group, topic);
  co_return std::move(*body->subscription);
}

// Each POP leaves a subscription to the POP retry topic.
boost::asio::awaitable<Result<bool>> AdminQueries::has_popped_lately(std::string address, std::string group,
                                                                     std::string topic) {
  const std::vector<std::string> names{wire::pop_retry_topic_v1(topic, group), wire::pop_retry_topic_v2(topic, group)};
  for (const std::string& name : names) {
    const auto found = co_await subscription(address, group, name);
    if (found) co_return true;
    if (found.error().code == Errc::timeout || found.error().code == Errc::unavailable)
      co_return std::unexpected(found.error());
  }
  co_return false;
}

boost::asio::awaitable<Result<wire::BrokerStatsItem>> AdminQueries::last_minute(std::string address,
                                                                                std::string statistic,
                                                                                std::string key) {
  wire::ViewBrokerStatsDataRequestHeader header;
  header.stats_name = std::move(statistic);
  header.stats_key = std::move(key);
  const auto response = co_await call(address, wire::make_request(wire::request_code::kViewBrokerStatsData, header));
  if (!response) co_return std::unexpected(response.error());
  if (response->code != wire::response_code::kSuccess) {
    Error error = error_of_response(*response, "broker " + address);
    if (response->remark.starts_with("The stats <")) error.code = Errc::not_found;  // Its code is SYSTEM_ERROR.
    co_return std::unexpected(std::move(error));
  }
  const auto body = wire::decode_body<wire::BrokerStatsData>(response->body);
  if (!body) co_return std::unexpected(body.error());
  co_return body->stats_minute;
}

boost::asio::awaitable<Result<std::set<std::pair<std::string, std::string>>>> AdminQueries::pop_groups(
    std::string address) {
  const auto response = co_await call_ok(address, wire::make_request(wire::request_code::kGetAllMessageRequestMode));
  if (!response) co_return std::unexpected(response.error());
  const auto body = wire::decode_body<RequestModesResponse>(response->body);
  if (!body) co_return std::unexpected(body.error());
  std::set<std::pair<std::string, std::string>> groups;
  for (const auto& [topic, by_group] : body->by_topic_and_group) {
    for (const auto& [group, setting] : by_group) {
      if (setting.mode == "POP") groups.emplace(topic, group);
    }
  }
  co_return groups;
}

boost::asio::awaitable<Result<std::set<std::string>>> AdminQueries::disabled_groups(std::string address,
                                                                                    std::size_t* list_bytes) {
  const auto response =
      co_await call_ok(address, wire::make_request(wire::request_code::kGetAllSubscriptiongroupConfig));
  if (!response) co_return std::unexpected(response.error());
  if (list_bytes != nullptr) *list_bytes = response->body.size();
  std::set<std::string> groups;
  // The list can have megabytes, and usually no group is disabled.
  if (!response->body.contains(R"("consumeEnable":false)")) co_return groups;
  const auto body = wire::decode_body<wire::SubscriptionGroupWrapper>(response->body);
  if (!body) co_return std::unexpected(body.error());
  for (const auto& [name, config] : body->subscription_group_table) {
    if (!config.consume_enable) groups.insert(name);
  }
  co_return groups;
}

}  // namespace gantry::rocketmq
