// The groups that Apache brokers keep for themselves, by org.apache.rocketmq.common.MixAll and TopicValidator.
#pragma once

#include <string_view>

namespace gantry::rocketmq {

inline bool is_system_group(std::string_view group) {
  return group.starts_with("CID_RMQ_SYS_") || group.starts_with("CID_ONS") || group == "TOOLS_CONSUMER" ||
         group == "SELF_TEST_C_GROUP" || group == "SELF_TEST_P_GROUP" || group == "FILTERSRV_CONSUMER" ||
         group == "DEFAULT_CONSUMER" || group == "DEFAULT_PRODUCER" || group == "__MONITOR_CONSUMER" ||
         group == "CLIENT_INNER_PRODUCER" || group == "CID_DefaultHeartBeatSyncerTopic";
}

}  // namespace gantry::rocketmq
