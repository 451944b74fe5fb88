// The requests of lite topics, and the properties of lite and priority messages, since RocketMQ 5.5.
// Rule: the Lite* and PopLite* classes of org.apache.rocketmq.remoting.protocol and org.apache.rocketmq.common.lite.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "wire/body.h"

namespace gantry::wire {

namespace request_code {
inline constexpr std::int32_t kPopLiteMessage = 200070;
inline constexpr std::int32_t kLiteSubscriptionCtl = 200071;
inline constexpr std::int32_t kNotifyUnsubscribeLite = 200073;  // From a broker to a consumer.
inline constexpr std::int32_t kGetBrokerLiteInfo = 200074;
inline constexpr std::int32_t kGetParentTopicInfo = 200075;
inline constexpr std::int32_t kGetLiteTopicInfo = 200076;
inline constexpr std::int32_t kGetLiteClientInfo = 200077;
inline constexpr std::int32_t kGetLiteGroupInfo = 200078;
inline constexpr std::int32_t kTriggerLiteDispatch = 200079;
}  // namespace request_code

namespace response_code {
inline constexpr std::int32_t kLmqQuotaExceeded = 2017;
inline constexpr std::int32_t kLiteSubscriptionQuotaExceeded = 2018;
}  // namespace response_code

namespace property {
inline constexpr std::string_view kLiteTopic = "__LITE_TOPIC";
inline constexpr std::string_view kPriority = "_SYS_MSG_PRIORITY_";
inline constexpr std::string_view kLightQueues = "INNER_MULTI_DISPATCH";
inline constexpr std::string_view kLightQueueOffsets = "INNER_MULTI_QUEUE_OFFSET";
}  // namespace property

// ACK_MESSAGE, CHANGE_MESSAGE_INVISIBLETIME and NOTIFY_UNSUBSCRIBE_LITE name their lite topic in this field.
inline constexpr std::string_view kLiteTopicField = "liteTopic";

// `topic` is the parent topic. The response has a PopMessageResponseHeader without restNum, whose orderCountInfo has
// the number of earlier deliveries of each message.
struct PopLiteMessageRequestHeader {
  std::string client_id;
  std::string consumer_group;
  std::string topic;
  std::int32_t max_messages = 0;
  std::int64_t invisible_time_ms = 0;
  std::int64_t poll_time_ms = 0;
  std::int64_t born_time_ms = 0;
  std::optional<std::string> attempt_id;
  std::optional<std::string> broker_name;

  static constexpr auto table() {
    using Self = PopLiteMessageRequestHeader;
    return std::tuple{field("clientId", &Self::client_id),
                      field("consumerGroup", &Self::consumer_group),
                      field("topic", &Self::topic),
                      field("maxMsgNum", &Self::max_messages),
                      field("invisibleTime", &Self::invisible_time_ms),
                      field("pollTime", &Self::poll_time_ms),
                      field("bornTime", &Self::born_time_ms),
                      field("attemptId", &Self::attempt_id),
                      field("bname", &Self::broker_name)};
  }
};

// Where a new subscription starts.
struct LiteOffsetOption {
  static constexpr std::int64_t kMin = 1, kMax = 2;  // Values of POLICY. Others keep the group's offset.

  std::string type;  // POLICY, OFFSET, TAIL_N or TIMESTAMP.
  std::int64_t value = 0;

  static constexpr auto table() {
    return std::tuple{field("type", &LiteOffsetOption::type), field_or("value", &LiteOffsetOption::value)};
  }
};

struct LiteSubscriptionChange {
  std::string action;  // PARTIAL_ADD, PARTIAL_REMOVE, COMPLETE_ADD or COMPLETE_REMOVE.
  std::string client_id;
  std::string group;
  std::vector<std::string> lite_topics;
  std::optional<LiteOffsetOption> offset_option;
  std::string topic;
  std::int64_t version = 0;

  static constexpr auto table() {
    using Self = LiteSubscriptionChange;
    return std::tuple{field("action", &Self::action),
                      field("clientId", &Self::client_id),
                      field("group", &Self::group),
                      field_or("liteTopicSet", &Self::lite_topics),
                      field_or("offsetOption", &Self::offset_option),
                      field("topic", &Self::topic),
                      field_or("version", &Self::version)};
  }
};

struct LiteSubscriptionCtlRequestBody {
  std::vector<LiteSubscriptionChange> changes;

  static constexpr auto table() {
    return std::tuple{field("subscriptionSet", &LiteSubscriptionCtlRequestBody::changes)};
  }
};

struct LiteLagInfo {
  std::int64_t oldest_stored_ms = -1;  // Unix time. Not positive if it is unknown.
  std::int64_t lag = 0;
  std::string lite_topic;

  static constexpr auto table() {
    return std::tuple{field_or("earliestUnconsumedTimestamp", &LiteLagInfo::oldest_stored_ms),
                      field_or("lagCount", &LiteLagInfo::lag), field_or("liteTopic", &LiteLagInfo::lite_topic)};
  }
};

// The response to GET_LITE_GROUP_INFO, whose request has the fields `group` and `topK`.
struct LiteGroupInfo {
  std::string group;
  std::optional<std::int64_t> in_flight;  // Only from Gantry's broker.
  std::vector<LiteLagInfo> largest;       // The topK lite topics with the most lag.
  std::string parent_topic;
  std::int64_t lag = 0;

  static constexpr auto table() {
    return std::tuple{field_or("group", &LiteGroupInfo::group), field_or("inFlight", &LiteGroupInfo::in_flight),
                      field_or("lagCountTopK", &LiteGroupInfo::largest),
                      field("parentTopic", &LiteGroupInfo::parent_topic), field("totalLagCount", &LiteGroupInfo::lag)};
  }
};

}  // namespace gantry::wire
