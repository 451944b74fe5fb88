#include "proxy/protocol/request_table.h"

#include <algorithm>
#include <iterator>

#include "wire/codes.h"

namespace gantry::proxy {

namespace {

using namespace wire::request_code;
using enum AnsweredBy;

// Name servers are asked, and not changed: whoever reaches the proxy could do it.
constexpr RequestKind kKinds[] = {
    {kGetRouteinfoByTopic, name_server},
    {kGetBrokerClusterInfo, name_server},
    {kGetAllTopicListFromNameserver, name_server},
    {kGetTopicsByCluster, name_server},
    {kGetSystemTopicListFromNs, name_server},
    {kGetKvConfig, name_server},
    {kGetKvlistByNamespace, name_server},

    // short names: SendMessageRequestHeaderV2
    {kSendMessageV2, named_broker, "b", "n"},
    {kSendBatchMessage, named_broker, "b", "n"},
    {kSendReplyMessageV2, named_broker, "b", "n"},
    {kConsumerSendMsgBack, named_broker, "originTopic"},

    {kPullMessage, named_broker, "topic", "bname", true, "suspendTimeoutMillis"},
    {kLitePullMessage, named_broker, "topic", "bname", true, "suspendTimeoutMillis"},
    {kPopMessage, named_broker, "topic", "bname", false, "pollTime"},
    {kPopLiteMessage, named_broker, "topic", "bname", false, "pollTime"},
    {kNotification, named_broker, "topic", "bname", false, "pollTime"},
    {kQueryConsumerOffset, named_broker, "topic", "bname", true},
    {kUpdateConsumerOffset, named_broker, "topic", "bname", true},
    {kGetMinOffset, named_broker, "topic", "bname", true},
    {kGetMaxOffset, named_broker, "topic", "bname", true},
    {kSearchOffsetByTimestamp, named_broker, "topic", "bname", true},
    {kViewMessageById, named_broker, "topic", "bname", true},
    {kQueryMessage, named_broker, "topic", "bname", true},

    // a topic that is elsewhere says nothing of where it is meant to be
    {kUpdateAndCreateTopic, named_broker, ""},
    {kDeleteTopicInBroker, named_broker, ""},

    {kQueryAssignment, every_cluster, "topic", "bname", true},
    {kSetMessageRequestMode, every_broker},
    {kCheckClientConfig, broker_of_topic, "topic", "bname", true},
    {kGetConsumerListByGroup, broker_of_group, "topic", "bname", true},
    {kGetSystemTopicListFromBroker, any_broker, ""},

    {kPutKvConfig, name_server_admin, ""},
    {kDeleteKvConfig, name_server_admin, ""},
    {kWipeWritePermOfBroker, name_server_admin, ""},
    {kAddWritePermOfBroker, name_server_admin, ""},
    {kRegisterTopicInNamesrv, name_server_admin, ""},
    {kUpdateNamesrvConfig, name_server_admin, ""},
    {kGetNamesrvConfig, name_server_admin, ""},
    {kDeleteTopicInNamesrv, name_server_admin, ""},  // See filters/topic_deletion.cc.
};

// Every long poll that RocketMQ has added since POP states its wait in pollTime.
constexpr RequestKind kOther{.waits_field = "pollTime"};

}  // namespace

const RequestKind& kind_of(std::int32_t code) {
  const auto found = std::ranges::find(kKinds, code, &RequestKind::code);
  return found == std::end(kKinds) ? kOther : *found;
}

bool is_offset_query(std::int32_t code) {
  return code == kQueryConsumerOffset || code == kGetMinOffset || code == kGetMaxOffset ||
         code == kSearchOffsetByTimestamp;
}

bool is_always_taken(std::int32_t request) {
  switch (request) {
    case kHeartBeat:
    case kUnregisterClient:
    case kAckMessage:
    case kBatchAckMessage:
    case kChangeMessageInvisibletime:
    case kConsumerSendMsgBack:
    case kEndTransaction:
    case kUpdateConsumerOffset:
    case kQueryConsumerOffset:
    case kGetMaxOffset:
    case kGetConsumerListByGroup:
    case kLiteSubscriptionCtl:
    case kLockBatchMq:
    case kUnlockBatchMq: return true;
    default: return false;
  }
}

}  // namespace gantry::proxy
