#include "wire/code_names.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "wire/codes.h"
#include "wire/lite.h"

namespace gantry::wire {

namespace code = request_code;

namespace {

// ascending by code
constexpr std::pair<std::int32_t, std::string_view> kNames[] = {
    {code::kSendMessage, "SEND_MESSAGE"},
    {code::kPullMessage, "PULL_MESSAGE"},
    {code::kQueryMessage, "QUERY_MESSAGE"},
    {code::kQueryBrokerOffset, "QUERY_BROKER_OFFSET"},
    {code::kQueryConsumerOffset, "QUERY_CONSUMER_OFFSET"},
    {code::kUpdateConsumerOffset, "UPDATE_CONSUMER_OFFSET"},
    {code::kUpdateAndCreateTopic, "UPDATE_AND_CREATE_TOPIC"},
    {code::kUpdateAndCreateTopicList, "UPDATE_AND_CREATE_TOPIC_LIST"},
    {code::kGetAllTopicConfig, "GET_ALL_TOPIC_CONFIG"},
    {code::kGetTopicConfigList, "GET_TOPIC_CONFIG_LIST"},
    {code::kGetTopicNameList, "GET_TOPIC_NAME_LIST"},
    {code::kUpdateBrokerConfig, "UPDATE_BROKER_CONFIG"},
    {code::kGetBrokerConfig, "GET_BROKER_CONFIG"},
    {code::kTriggerDeleteFiles, "TRIGGER_DELETE_FILES"},
    {code::kGetBrokerRuntimeInfo, "GET_BROKER_RUNTIME_INFO"},
    {code::kSearchOffsetByTimestamp, "SEARCH_OFFSET_BY_TIMESTAMP"},
    {code::kGetMaxOffset, "GET_MAX_OFFSET"},
    {code::kGetMinOffset, "GET_MIN_OFFSET"},
    {code::kGetEarliestMsgStoretime, "GET_EARLIEST_MSG_STORETIME"},
    {code::kViewMessageById, "VIEW_MESSAGE_BY_ID"},
    {code::kHeartBeat, "HEART_BEAT"},
    {code::kUnregisterClient, "UNREGISTER_CLIENT"},
    {code::kConsumerSendMsgBack, "CONSUMER_SEND_MSG_BACK"},
    {code::kEndTransaction, "END_TRANSACTION"},
    {code::kGetConsumerListByGroup, "GET_CONSUMER_LIST_BY_GROUP"},
    {code::kCheckTransactionState, "CHECK_TRANSACTION_STATE"},
    {code::kNotifyConsumerIdsChanged, "NOTIFY_CONSUMER_IDS_CHANGED"},
    {code::kLockBatchMq, "LOCK_BATCH_MQ"},
    {code::kUnlockBatchMq, "UNLOCK_BATCH_MQ"},
    {code::kGetAllConsumerOffset, "GET_ALL_CONSUMER_OFFSET"},
    {code::kGetAllDelayOffset, "GET_ALL_DELAY_OFFSET"},
    {code::kCheckClientConfig, "CHECK_CLIENT_CONFIG"},
    {code::kGetClientConfig, "GET_CLIENT_CONFIG"},
    {code::kGetTimerCheckPoint, "GET_TIMER_CHECK_POINT"},
    {code::kGetTimerMetrics, "GET_TIMER_METRICS"},
    {code::kPutKvConfig, "PUT_KV_CONFIG"},
    {code::kGetKvConfig, "GET_KV_CONFIG"},
    {code::kDeleteKvConfig, "DELETE_KV_CONFIG"},
    {code::kRegisterBroker, "REGISTER_BROKER"},
    {code::kUnregisterBroker, "UNREGISTER_BROKER"},
    {code::kGetRouteinfoByTopic, "GET_ROUTEINFO_BY_TOPIC"},
    {code::kGetBrokerClusterInfo, "GET_BROKER_CLUSTER_INFO"},
    {code::kUpdateAndCreateSubscriptiongroup, "UPDATE_AND_CREATE_SUBSCRIPTIONGROUP"},
    {code::kGetAllSubscriptiongroupConfig, "GET_ALL_SUBSCRIPTIONGROUP_CONFIG"},
    {code::kGetTopicStatsInfo, "GET_TOPIC_STATS_INFO"},
    {code::kGetConsumerConnectionList, "GET_CONSUMER_CONNECTION_LIST"},
    {code::kGetProducerConnectionList, "GET_PRODUCER_CONNECTION_LIST"},
    {code::kWipeWritePermOfBroker, "WIPE_WRITE_PERM_OF_BROKER"},
    {code::kGetAllTopicListFromNameserver, "GET_ALL_TOPIC_LIST_FROM_NAMESERVER"},
    {code::kDeleteSubscriptiongroup, "DELETE_SUBSCRIPTIONGROUP"},
    {code::kGetConsumeStats, "GET_CONSUME_STATS"},
    {code::kSuspendConsumer, "SUSPEND_CONSUMER"},
    {code::kResumeConsumer, "RESUME_CONSUMER"},
    {code::kResetConsumerOffsetInConsumer, "RESET_CONSUMER_OFFSET_IN_CONSUMER"},
    {code::kResetConsumerOffsetInBroker, "RESET_CONSUMER_OFFSET_IN_BROKER"},
    {code::kAdjustConsumerThreadPool, "ADJUST_CONSUMER_THREAD_POOL"},
    {code::kWhoConsumeTheMessage, "WHO_CONSUME_THE_MESSAGE"},
    {code::kDeleteTopicInBroker, "DELETE_TOPIC_IN_BROKER"},
    {code::kDeleteTopicInNamesrv, "DELETE_TOPIC_IN_NAMESRV"},
    {code::kRegisterTopicInNamesrv, "REGISTER_TOPIC_IN_NAMESRV"},
    {code::kGetKvlistByNamespace, "GET_KVLIST_BY_NAMESPACE"},
    {code::kResetConsumerClientOffset, "RESET_CONSUMER_CLIENT_OFFSET"},
    {code::kGetConsumerStatusFromClient, "GET_CONSUMER_STATUS_FROM_CLIENT"},
    {code::kInvokeBrokerToResetOffset, "INVOKE_BROKER_TO_RESET_OFFSET"},
    {code::kInvokeBrokerToGetConsumerStatus, "INVOKE_BROKER_TO_GET_CONSUMER_STATUS"},
    {code::kGetTopicsByCluster, "GET_TOPICS_BY_CLUSTER"},
    {code::kUpdateAndCreateSubscriptiongroupList, "UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST"},
    {code::kQueryTopicConsumeByWho, "QUERY_TOPIC_CONSUME_BY_WHO"},
    {code::kQueryConsumeTimeSpan, "QUERY_CONSUME_TIME_SPAN"},
    {code::kGetSystemTopicListFromNs, "GET_SYSTEM_TOPIC_LIST_FROM_NS"},
    {code::kGetSystemTopicListFromBroker, "GET_SYSTEM_TOPIC_LIST_FROM_BROKER"},
    {code::kCleanExpiredConsumequeue, "CLEAN_EXPIRED_CONSUMEQUEUE"},
    {code::kGetConsumerRunningInfo, "GET_CONSUMER_RUNNING_INFO"},
    {code::kQueryCorrectionOffset, "QUERY_CORRECTION_OFFSET"},
    {code::kConsumeMessageDirectly, "CONSUME_MESSAGE_DIRECTLY"},
    {code::kSendMessageV2, "SEND_MESSAGE_V2"},
    {code::kCloneGroupOffset, "CLONE_GROUP_OFFSET"},
    {code::kViewBrokerStatsData, "VIEW_BROKER_STATS_DATA"},
    {code::kCleanUnusedTopic, "CLEAN_UNUSED_TOPIC"},
    {code::kGetBrokerConsumeStats, "GET_BROKER_CONSUME_STATS"},
    {code::kUpdateNamesrvConfig, "UPDATE_NAMESRV_CONFIG"},
    {code::kGetNamesrvConfig, "GET_NAMESRV_CONFIG"},
    {code::kSendBatchMessage, "SEND_BATCH_MESSAGE"},
    {code::kQueryConsumeQueue, "QUERY_CONSUME_QUEUE"},
    {code::kQueryDataVersion, "QUERY_DATA_VERSION"},
    {code::kResumeCheckHalfMessage, "RESUME_CHECK_HALF_MESSAGE"},
    {code::kSendReplyMessage, "SEND_REPLY_MESSAGE"},
    {code::kSendReplyMessageV2, "SEND_REPLY_MESSAGE_V2"},
    {code::kPushReplyMessageToClient, "PUSH_REPLY_MESSAGE_TO_CLIENT"},
    {code::kAddWritePermOfBroker, "ADD_WRITE_PERM_OF_BROKER"},
    {code::kGetAllProducerInfo, "GET_ALL_PRODUCER_INFO"},
    {code::kDeleteExpiredCommitlog, "DELETE_EXPIRED_COMMITLOG"},
    {code::kQueryTopicsByConsumer, "QUERY_TOPICS_BY_CONSUMER"},
    {code::kQuerySubscriptionByConsumer, "QUERY_SUBSCRIPTION_BY_CONSUMER"},
    {code::kGetTopicConfig, "GET_TOPIC_CONFIG"},
    {code::kGetSubscriptiongroupConfig, "GET_SUBSCRIPTIONGROUP_CONFIG"},
    {code::kUpdateAndGetGroupForbidden, "UPDATE_AND_GET_GROUP_FORBIDDEN"},
    {code::kLitePullMessage, "LITE_PULL_MESSAGE"},
    {code::kRecallMessage, "RECALL_MESSAGE"},
    {code::kQueryAssignment, "QUERY_ASSIGNMENT"},
    {code::kSetMessageRequestMode, "SET_MESSAGE_REQUEST_MODE"},
    {code::kGetAllMessageRequestMode, "GET_ALL_MESSAGE_REQUEST_MODE"},
    {code::kGetBrokerMemberGroup, "GET_BROKER_MEMBER_GROUP"},
    {code::kAddBroker, "ADD_BROKER"},
    {code::kRemoveBroker, "REMOVE_BROKER"},
    {code::kBrokerHeartbeat, "BROKER_HEARTBEAT"},
    {code::kNotifyMinBrokerIdChange, "NOTIFY_MIN_BROKER_ID_CHANGE"},
    {code::kExchangeBrokerHaInfo, "EXCHANGE_BROKER_HA_INFO"},
    {code::kGetBrokerHaStatus, "GET_BROKER_HA_STATUS"},
    {code::kResetMasterFlushOffset, "RESET_MASTER_FLUSH_OFFSET"},
    {code::kControllerAlterSyncStateSet, "CONTROLLER_ALTER_SYNC_STATE_SET"},
    {code::kControllerElectMaster, "CONTROLLER_ELECT_MASTER"},
    {code::kControllerRegisterBroker, "CONTROLLER_REGISTER_BROKER"},
    {code::kControllerGetReplicaInfo, "CONTROLLER_GET_REPLICA_INFO"},
    {code::kControllerGetMetadataInfo, "CONTROLLER_GET_METADATA_INFO"},
    {code::kControllerGetSyncStateData, "CONTROLLER_GET_SYNC_STATE_DATA"},
    {code::kGetBrokerEpochCache, "GET_BROKER_EPOCH_CACHE"},
    {code::kNotifyBrokerRoleChanged, "NOTIFY_BROKER_ROLE_CHANGED"},
    {code::kUpdateControllerConfig, "UPDATE_CONTROLLER_CONFIG"},
    {code::kGetControllerConfig, "GET_CONTROLLER_CONFIG"},
    {code::kCleanBrokerData, "CLEAN_BROKER_DATA"},
    {code::kControllerGetNextBrokerId, "CONTROLLER_GET_NEXT_BROKER_ID"},
    {code::kControllerApplyBrokerId, "CONTROLLER_APPLY_BROKER_ID"},
    {code::kPopMessage, "POP_MESSAGE"},
    {code::kAckMessage, "ACK_MESSAGE"},
    {code::kPeekMessage, "PEEK_MESSAGE"},
    {code::kChangeMessageInvisibletime, "CHANGE_MESSAGE_INVISIBLETIME"},
    {code::kNotification, "NOTIFICATION"},
    {code::kPollingInfo, "POLLING_INFO"},
    {code::kPopRollback, "POP_ROLLBACK"},
    {code::kPopLiteMessage, "POP_LITE_MESSAGE"},
    {code::kLiteSubscriptionCtl, "LITE_SUBSCRIPTION_CTL"},
    {code::kNotifyUnsubscribeLite, "NOTIFY_UNSUBSCRIBE_LITE"},
    {code::kGetLiteGroupInfo, "GET_LITE_GROUP_INFO"},
    {code::kBatchAckMessage, "BATCH_ACK_MESSAGE"},
};
static_assert(std::ranges::is_sorted(kNames, {}, &std::pair<std::int32_t, std::string_view>::first));

}  // namespace

std::string_view name_of_request(std::int32_t code) {
  const auto* found = std::ranges::lower_bound(kNames, code, {}, &std::pair<std::int32_t, std::string_view>::first);
  return found != std::end(kNames) && found->first == code ? found->second : std::string_view();
}

std::optional<std::int32_t> request_of_name(std::string_view name) {
  const auto* found = std::ranges::find(kNames, name, &std::pair<std::int32_t, std::string_view>::second);
  return found == std::end(kNames) ? std::nullopt : std::optional(found->first);
}

}  // namespace gantry::wire
