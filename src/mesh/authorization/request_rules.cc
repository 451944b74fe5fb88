#include "authorization/request_rules.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "queueing/topic_names.h"
#include "wire/acl.h"
#include "wire/bodies/assignment.h"
#include "wire/bodies/batch_ack.h"
#include "wire/bodies/heartbeat.h"
#include "wire/bodies/queue_lock.h"
#include "wire/lite.h"

namespace gantry::authorization {
namespace {

using namespace wire::request_code;
using Needs = std::vector<Need>;

// A header field that names a resource.
struct NameField {
  std::string_view name;
  Resource resource = Resource::topic;
  bool is_optional = false;
  char separator = 0;  // Of a list.
};
constexpr NameField kTopic{"topic"}, kTopicIfAny{"topic", Resource::topic, true};
constexpr NameField kGroup{"group", Resource::group}, kConsumerGroup{"consumerGroup", Resource::group};

struct HeaderRule {
  std::int32_t code;
  Actions actions;
  std::array<NameField, 3> fields;
  bool maps_retry_topics = true;  // To their groups.
};

constexpr HeaderRule kHeaderRules[] = {
    {kPullMessage, kSub, {kTopic, kConsumerGroup}},
    {kLitePullMessage, kSub, {kTopic, kConsumerGroup}},
    {kPopMessage, kSub, {kTopic, kConsumerGroup}},
    {kAckMessage, kSub, {kTopic, kConsumerGroup}},
    {kChangeMessageInvisibletime, kSub, {kTopic, kConsumerGroup}},
    {kNotification, kSub, {kTopic, kConsumerGroup}},
    {kPeekMessage, kSub, {kTopic, kConsumerGroup}},
    {kUpdateConsumerOffset, kSub | kUpdate, {kTopic, kConsumerGroup}},
    {kQueryConsumerOffset, kSub | kGet, {kTopic, kConsumerGroup}},
    {kGetConsumerListByGroup, kSub | kGet, {kConsumerGroup}},
    // Consumers need these three to find their start. Apache's brokers require Get, and its proxy checks nothing.
    {kGetMaxOffset, kSub | kGet, {kTopic}},
    {kGetMinOffset, kSub | kGet, {kTopic}},
    {kSearchOffsetByTimestamp, kSub | kGet, {kTopic}},
    {kConsumerSendMsgBack, kSub, {kGroup}},
    {kUnregisterClient, kSub, {NameField{"consumerGroup", Resource::group, true}}},
    {kEndTransaction, kPub, {kTopicIfAny}, false},
    {kRecallMessage, kPub, {kTopic}, false},
    {kSendReplyMessage, kPub, {kTopic}},
    {kSendReplyMessageV2, kPub, {NameField{"b"}}},

    {kQueryMessage, kSub | kGet, {kTopic}, false},
    {kViewMessageById, kGet, {kTopicIfAny}},
    {kGetEarliestMsgStoretime, kGet, {kTopic}},
    {kGetTopicConfig, kGet, {kTopic}},
    {kGetTopicStatsInfo, kGet, {kTopic}},
    {kQueryTopicConsumeByWho, kGet, {kTopic}},
    {kGetSubscriptiongroupConfig, kGet, {kGroup}},
    {kQueryTopicsByConsumer, kGet, {kGroup}},
    {kQuerySubscriptionByConsumer, kGet, {kGroup, kTopicIfAny}},
    {kQueryConsumeTimeSpan, kGet, {kGroup, kTopic}},
    {kInvokeBrokerToGetConsumerStatus, kGet, {kGroup, kTopic}},
    {kGetConsumeStats, kGet, {kConsumerGroup, kTopicIfAny, NameField{"topicList", Resource::topic, true, ';'}}},
    {kGetConsumerConnectionList, kGet, {kConsumerGroup}},
    {kGetConsumerRunningInfo, kGet, {kConsumerGroup}},
    {kGetParentTopicInfo, kGet, {kTopic}},
    {kGetLiteTopicInfo, kGet, {NameField{"parentTopic"}}},
    {kGetLiteGroupInfo, kGet, {kGroup}},
    {kPollingInfo, kGet, {kTopic, kConsumerGroup}},
    {kQueryConsumeQueue, kGet, {kTopic, NameField{"consumerGroup", Resource::group, true}}},

    {kUpdateAndCreateTopic, kCreate, {kTopic}},
    {kDeleteTopicInBroker, kDelete, {kTopic}},
    {kDeleteTopicInNamesrv, kDelete, {kTopic}},
    {kDeleteSubscriptiongroup, kDelete, {NameField{"groupName", Resource::group}}},
    {kInvokeBrokerToResetOffset, kUpdate, {kGroup, kTopic}},
    {kUpdateAndGetGroupForbidden, kUpdate, {kGroup, kTopic}},
    {kCloneGroupOffset, kUpdate, {NameField{"destGroup", Resource::group}, kTopicIfAny}},
};

constexpr std::int32_t kReadsCluster[] = {kGetBrokerRuntimeInfo, kGetBrokerConsumeStats,     kViewBrokerStatsData,
                                          kGetAllProducerInfo,   kGetProducerConnectionList, kGetKvConfig,
                                          kGetKvlistByNamespace, kGetBrokerMemberGroup,      kGetBrokerHaStatus};
constexpr std::int32_t kListsTopics[] = {kGetAllTopicConfig, kGetAllTopicListFromNameserver, kGetTopicsByCluster};
constexpr std::int32_t kListsGroups[] = {kGetAllSubscriptiongroupConfig, kGetAllConsumerOffset,
                                         kGetAllMessageRequestMode};
constexpr std::int32_t kForEveryUser[] = {kGetBrokerClusterInfo, kGetSystemTopicListFromNs,
                                          kGetSystemTopicListFromBroker};
// These show passwords, reach messages of any topic, or have no permission of their own in Apache's brokers.
constexpr std::int32_t kForSuperUsers[] = {
    kGetBrokerConfig, kUpdateBrokerConfig, kUpdateAndCreateSubscriptiongroup, kUpdateAndCreateSubscriptiongroupList,
    kUpdateAndCreateTopicList, kConsumeMessageDirectly, kResumeCheckHalfMessage, kQueryCorrectionOffset,
    kCleanExpiredConsumequeue, kCleanUnusedTopic, kDeleteExpiredCommitlog, kGetAllDelayOffset, kGetBrokerEpochCache,
    kPopRollback,
    // Brokers look a lite subscription up by its client ID, whatever topic
    // the request names. Only proxies and mqadmin send these.
    kPopLiteMessage, kLiteSubscriptionCtl, kGetLiteClientInfo, kGetBrokerLiteInfo, kTriggerLiteDispatch};

template <std::size_t N>
bool is_one_of(std::int32_t code, const std::int32_t (&codes)[N]) {
  return std::ranges::find(codes, code) != std::end(codes);
}

// What follows the group in %RETRY%GROUP_TOPIC or %RETRY%GROUP+TOPIC. Empty for any other topic.
std::string_view origin_of_pop_retry(std::string_view topic, std::string_view group) {
  if (group.empty() || !queueing::is_retry_topic(topic)) return {};
  topic.remove_prefix(queueing::kRetryPrefix.size());
  if (!topic.starts_with(group)) return {};
  topic.remove_prefix(group.size());
  return topic.starts_with('_') || topic.starts_with('+') ? topic.substr(1) : std::string_view();
}

// Apache checks a group named %RETRY%x as group x, while brokers use the name as it is. Both are required.
void add_group(Needs& needs, std::string_view group, Actions actions) {
  needs.push_back({Resource::group, std::string(group), actions});
  if (queueing::is_retry_topic(group)) needs.push_back(need_of_topic(group, actions));
}

Needs needs_of_header(const HeaderRule& rule, const wire::Command& request) {
  const auto popping_group = settles_retried_message(request) ? request.fields.get(kConsumerGroup.name) : "";
  Needs needs;
  const auto add = [&](const NameField& field, std::string_view name) {
    if (field.resource == Resource::group) return add_group(needs, name, rule.actions);
    if (!rule.maps_retry_topics) return needs.push_back({Resource::topic, std::string(name), rule.actions});
    needs.push_back(need_of_topic(name, rule.actions, popping_group));
  };
  for (const NameField& field : rule.fields) {
    const std::string_view value = request.fields.get(field.name);
    if (field.name.empty() || (value.empty() && field.is_optional)) continue;
    if (field.separator == 0) {
      add(field, value);
      continue;
    }
    for (const auto part : std::views::split(value, field.separator)) {
      if (!part.empty()) add(field, {part.begin(), part.end()});
    }
  }
  return needs;
}

// A consumer may write to its group's retry topic. Brokers before 5.4.0 check the stated group instead.
Needs needs_of_send(const wire::Command& request) {
  const std::string_view topic = request.fields.get(topic_field_of_send(request.code));
  if (!queueing::is_retry_topic(topic)) return {need_of_topic(topic, kPub)};
  Needs needs{need_of_topic(topic, kSub)};
  const std::string_view stated = request.fields.get(request.code == kSendMessage ? "group" : "a");
  if (!stated.empty()) needs.push_back({Resource::group, need_of_topic(stated, kSub).name, kSub, true});
  return needs;
}

void add_subscription(Needs& needs, std::string_view group, std::string_view topic, Actions actions = kSub) {
  add_group(needs, group, actions);
  needs.push_back(need_of_topic(topic, actions));
}

template <class Body, class Collect>
Result<RequestNeeds> needs_of_body(const Result<Body>& body, Collect collect) {
  if (!body) return fail(Errc::permission_denied, "the request's body cannot be checked: {}", body.error().message);
  RequestNeeds result{.body = wire::encode_body(*body)};
  collect(*body, result.needs);
  return result;
}

Result<RequestNeeds> needs_of_heartbeat(const wire::Command& request) {
  constexpr std::size_t kAny = wire::HeartbeatLimits{}.body_bytes_max;
  const auto heartbeat = wire::decode_heartbeat(request.body, {kAny, kAny, kAny, kAny, kAny, kAny});
  return needs_of_body(heartbeat, [](const wire::HeartbeatData& client, Needs& needs) {
    for (const wire::ConsumerData& consumer : client.consumer_data_set) {
      add_group(needs, consumer.group_name, kSub);
      for (const auto& subscription : consumer.subscription_data_set)
        needs.push_back(need_of_topic(subscription.topic, kSub));
    }
  });
}

template <class Body>
Result<RequestNeeds> needs_of_lock(const wire::Command& request) {
  return needs_of_body(wire::decode_body<Body>(request.body), [](const Body& lock, Needs& needs) {
    add_group(needs, lock.consumer_group, kSub);
    for (const wire::MessageQueue& queue : lock.mq_set) needs.push_back(need_of_topic(queue.topic, kSub));
  });
}

template <class Body>
Result<RequestNeeds> needs_of_group_and_topic(const wire::Command& request, Actions actions) {
  return needs_of_body(wire::decode_body<Body>(request.body), [actions](const Body& body, Needs& needs) {
    add_subscription(needs, body.consumer_group, body.topic, actions);
  });
}

Result<RequestNeeds> needs_of_batch_ack(const wire::Command& request) {
  using Body = wire::BatchAckMessageRequestBody;
  return needs_of_body(wire::decode_body<Body>(request.body), [](const Body& batch, Needs& needs) {
    for (const wire::BatchAck& ack : batch.acks) {
      add_group(needs, ack.consumer_group, kSub);
      needs.push_back(need_of_topic(ack.topic, kSub, ack.consumer_group));
    }
  });
}

Result<RequestNeeds> needs_of_client_check(const wire::Command& request) {
  using Body = wire::CheckClientRequestBody;
  return needs_of_body(wire::decode_body<Body>(request.body), [](const Body& check, Needs& needs) {
    add_subscription(needs, check.group, check.subscription_data.topic);
  });
}

RequestNeeds needs_only(Need need) { return {.needs = {std::move(need)}}; }

}  // namespace

Need need_of_topic(std::string_view topic, Actions actions, std::string_view popping_group) {
  if (const auto origin = origin_of_pop_retry(topic, popping_group); !origin.empty()) topic = origin;
  if (!queueing::is_retry_topic(topic)) return {Resource::topic, std::string(topic), actions};
  return {Resource::group, std::string(topic.substr(queueing::kRetryPrefix.size())), actions};
}

bool settles_retried_message(const wire::Command& request) {
  if (request.code != kAckMessage && request.code != kChangeMessageInvisibletime) return false;
  return !origin_of_pop_retry(request.fields.get(kTopic.name), request.fields.get(kConsumerGroup.name)).empty();
}

Result<RequestNeeds> needs_of(const wire::Command& request) {
  const std::int32_t code = request.code;
  if (!topic_field_of_send(code).empty()) return RequestNeeds{needs_of_send(request)};
  if (const auto* rule = std::ranges::find(kHeaderRules, code, &HeaderRule::code); rule != std::end(kHeaderRules))
    return RequestNeeds{needs_of_header(*rule, request)};
  switch (code) {
    case kGetRouteinfoByTopic: {
      Need need = need_of_topic(request.fields.get(kTopic.name), kSub | kGet);
      if (need.resource == Resource::topic) need.actions |= kPub;
      return needs_only(std::move(need));
    }
    case kHeartBeat: return needs_of_heartbeat(request);
    case kLockBatchMq: return needs_of_lock<wire::LockBatchRequestBody>(request);
    case kUnlockBatchMq: return needs_of_lock<wire::UnlockBatchRequestBody>(request);
    case kBatchAckMessage: return needs_of_batch_ack(request);
    case kCheckClientConfig: return needs_of_client_check(request);
    case kQueryAssignment: return needs_of_group_and_topic<wire::QueryAssignmentRequestBody>(request, kSub);
    case kSetMessageRequestMode:
      return needs_of_group_and_topic<wire::SetMessageRequestModeRequestBody>(request, kSub | kUpdate);
    default: break;
  }
  if (is_one_of(code, kForEveryUser)) return RequestNeeds{};
  if (is_one_of(code, kReadsCluster)) return needs_only({Resource::cluster, "*", kGet});
  if (is_one_of(code, kListsTopics)) return needs_only({Resource::topic, "*", kList | kGet});
  if (is_one_of(code, kListsGroups)) return needs_only({Resource::group, "*", kList | kGet});
  if (is_one_of(code, kForSuperUsers) || (code >= kAuthCreateUser && code <= kAuthListAcl))
    return needs_only({Resource::administration, "*", kAll});
  return fail(Errc::permission_denied, "the proxy has no access rule for request code {}: send it to a broker", code);
}

}  // namespace gantry::authorization
