#include "authorization/request_rules.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "queueing/lite_topics.h"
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

// These have reserved names, but clients write them, and they hold no other topic's messages.
bool is_clients_system_topic(std::string_view topic) {
  return topic == "RMQ_SYS_TRACE_TOPIC" || topic.starts_with("rmq_sys_TRACE_DATA_") || topic == "TBW102" ||
         topic == "BenchmarkTest";
}

bool is_brokers_own(std::string_view topic, Actions actions) {
  return (actions == kSub || actions == kPub) && queueing::is_system_topic(topic) && !is_clients_system_topic(topic);
}

// For a retry topic that the request does not consume from, or whose group it need not state.
Need need_of_own_topic(std::string_view topic, Actions actions) {
  return need_of_topic(topic, actions,
                       queueing::is_retry_topic(topic) ? topic.substr(queueing::kRetryPrefix.size()) : "");
}

// Apache checks a lite queue under its own name. Both are required.
void add_topic(Needs& needs, std::string_view topic, Actions actions, std::string_view group) {
  needs.push_back(need_of_topic(topic, actions, group));
  if (queueing::is_lite_queue(topic)) needs.push_back({Resource::topic, std::string(topic), actions});
}

// Apache checks a group named %RETRY%x as group x, while brokers use the name as it is. Both are required.
void add_group(Needs& needs, std::string_view group, Actions actions) {
  needs.push_back({Resource::group, std::string(group), actions});
  if (queueing::is_retry_topic(group)) needs.push_back(need_of_own_topic(group, actions));
}

Needs needs_of_header(const HeaderRule& rule, const wire::Command& request) {
  const std::string_view group = request.fields.get(kConsumerGroup.name);
  Needs needs;
  const auto add = [&](const NameField& field, std::string_view name) {
    if (field.resource == Resource::group) return add_group(needs, name, rule.actions);
    if (!rule.maps_retry_topics) return needs.push_back({Resource::topic, std::string(name), rule.actions});
    if (settles_retried_message(request)) return needs.push_back(need_of_origin(name, rule.actions, group));
    add_topic(needs, name, rule.actions, group);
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
Needs needs_of_send(std::string_view topic, std::string_view stated) {
  if (!queueing::is_retry_topic(topic)) {
    Needs needs;
    add_topic(needs, topic, kPub, {});
    return needs;
  }
  Needs needs{need_of_own_topic(topic, kSub)};
  if (!stated.empty()) needs.push_back({Resource::group, need_of_own_topic(stated, kSub).name, kSub, true});
  return needs;
}

Need need_of_route(std::string_view topic) {
  Need need = need_of_topic(topic, kSub | kGet);
  if (need.resource == Resource::topic) need.actions |= kPub;
  return need;
}

void add_subscription(Needs& needs, std::string_view group, std::string_view topic) {
  add_group(needs, group, kSub);
  add_topic(needs, topic, kSub, group);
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
        add_topic(needs, subscription.topic, kSub, consumer.group_name);
    }
  });
}

template <class Body>
Result<RequestNeeds> needs_of_lock(const wire::Command& request) {
  return needs_of_body(wire::decode_body<Body>(request.body), [](const Body& lock, Needs& needs) {
    add_group(needs, lock.consumer_group, kSub);
    for (const wire::MessageQueue& queue : lock.mq_set) add_topic(needs, queue.topic, kSub, lock.consumer_group);
  });
}

Result<RequestNeeds> needs_of_assignment(const wire::Command& request) {
  using Body = wire::QueryAssignmentRequestBody;
  return needs_of_body(wire::decode_body<Body>(request.body), [](const Body& body, Needs& needs) {
    add_subscription(needs, body.consumer_group, body.topic);
  });
}

// The mode applies to every member of the group.
Result<RequestNeeds> needs_of_request_mode(const wire::Command& request) {
  using Body = wire::SetMessageRequestModeRequestBody;
  return needs_of_body(wire::decode_body<Body>(request.body), [](const Body& body, Needs& needs) {
    add_group(needs, body.consumer_group, kUpdate);
    add_topic(needs, body.topic, kSub | kUpdate, body.consumer_group);
  });
}

Result<RequestNeeds> needs_of_batch_ack(const wire::Command& request) {
  using Body = wire::BatchAckMessageRequestBody;
  return needs_of_body(wire::decode_body<Body>(request.body), [](const Body& batch, Needs& needs) {
    for (const wire::BatchAck& ack : batch.acks) {
      add_group(needs, ack.consumer_group, kSub);
      needs.push_back(need_of_origin(ack.topic, kSub, ack.consumer_group));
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

Need need_of_topic(std::string_view topic, Actions actions, std::string_view group) {
  if (!queueing::is_retry_topic(topic)) {
    return {.resource = Resource::topic,
            .name = std::string(queueing::parent_of_lite_queue(topic)),
            .actions = actions,
            .is_exact = is_brokers_own(topic, actions)};
  }
  const std::string_view owner = topic.substr(queueing::kRetryPrefix.size());
  return {.resource = Resource::group,
          .name = std::string(owner),
          .actions = actions,
          .is_exact = actions == kSub && owner != group};
}

Need need_of_origin(std::string_view topic, Actions actions, std::string_view group) {
  const std::string_view origin = origin_of_pop_retry(topic, group);
  return need_of_topic(origin.empty() ? topic : origin, actions, group);
}

std::vector<Need> needs_to_consume(std::string_view topic, std::string_view group) {
  Needs needs;
  add_subscription(needs, group, topic);
  return needs;
}

std::vector<Need> needs_of_call(std::int32_t code, std::string_view topic, std::string_view group) {
  Needs needs;
  Actions actions = kSub;
  if (code == kGetRouteinfoByTopic) {
    actions = kPub | kSub;
    needs.push_back(need_of_route(topic));
  } else if (!topic_field_of_send(code).empty()) {
    actions = kPub;
    needs = needs_of_send(topic, {});
  } else if (topic.empty()) {
    add_group(needs, group, kSub);
    return needs;
  } else {
    add_subscription(needs, group, topic);
  }
  // Over gRPC, Apache's proxy checks every topic under its own name, and does not count Get.
  Need stated{Resource::topic, std::string(topic), actions};
  if (std::ranges::find(needs, stated) == needs.end()) needs.push_back(std::move(stated));
  return needs;
}

bool settles_retried_message(const wire::Command& request) {
  if (request.code != kAckMessage && request.code != kChangeMessageInvisibletime) return false;
  return !origin_of_pop_retry(request.fields.get(kTopic.name), request.fields.get(kConsumerGroup.name)).empty();
}

Result<RequestNeeds> needs_of(const wire::Command& request) {
  const std::int32_t code = request.code;
  if (const std::string_view field = topic_field_of_send(code); !field.empty())
    return RequestNeeds{
        needs_of_send(request.fields.get(field), request.fields.get(code == kSendMessage ? "group" : "a"))};
  if (const auto* rule = std::ranges::find(kHeaderRules, code, &HeaderRule::code); rule != std::end(kHeaderRules))
    return RequestNeeds{needs_of_header(*rule, request)};
  switch (code) {
    case kGetRouteinfoByTopic: return needs_only(need_of_route(request.fields.get(kTopic.name)));
    case kHeartBeat: return needs_of_heartbeat(request);
    case kLockBatchMq: return needs_of_lock<wire::LockBatchRequestBody>(request);
    case kUnlockBatchMq: return needs_of_lock<wire::UnlockBatchRequestBody>(request);
    case kBatchAckMessage: return needs_of_batch_ack(request);
    case kCheckClientConfig: return needs_of_client_check(request);
    case kQueryAssignment: return needs_of_assignment(request);
    case kSetMessageRequestMode: return needs_of_request_mode(request);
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
