// The settings and version of an Apache broker that matter in a failover, and the ways in which they can lose
// acknowledged messages. The leader's log and `gantry doctor` both report the texts made here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "wire/broker_config.h"

namespace gantry::wire {
struct Command;
}  // namespace gantry::wire

namespace gantry::controller {

// The defaults are those of Apache's MessageStoreConfig.
struct BrokerSettings {
  bool all_ack = false;                     // allAckInSyncStateSet
  std::int64_t min_in_sync = 1;             // minInSyncReplicas
  std::int64_t housekeeping_ms = 20'000;    // haHousekeepingInterval
  bool acts_as_master = false;              // brokerRole
  std::vector<std::string> name_servers{};  // namesrvAddr
  std::string broker_name{};                // brokerName
  bool async_learner = false;               // asyncLearner
  std::int64_t ha_heartbeat_ms = 5'000;     // haSendHeartbeatInterval
  // It has stopped being the master and rejects sends, but has not finished that change of role, and can make no other.
  // Apache's last check of transactions holds it there for 60 s if one is open.
  bool blocked = false;
  std::optional<bool> timer_retries{};  // timerEnableRetryUntilSuccess, which older versions lack.
  std::string cluster_name{};           // brokerClusterName
};
BrokerSettings broker_settings_of(const wire::BrokerConfig& config);

// What a response to GET_BROKER_CONFIG says about its broker.
struct BrokerProfile {
  std::int32_t version = 0;                  // An ordinal of MQVersion.Version, or 0 if the broker does not send it.
  std::optional<BrokerSettings> settings{};  // Empty if the broker refused, as it does with ACL.
  // The epoch and offset of its log's end, if it was asked for them too (GET_BROKER_EPOCH_CACHE).
  std::optional<std::pair<std::int32_t, std::int64_t>> log_end{};

  bool may_belong_to(std::string_view set) const { return !settings || settings->broker_name == set; }
};
BrokerProfile broker_profile_of(const wire::Command& response);

inline constexpr std::int32_t kRocketMq532 = 477, kRocketMq533 = 479, kRocketMq534 = 481, kRocketMq540 = 493;

// From 5.4.0 on, a master removes a disconnected slave from its sync-state set before the controller agrees
// (AutoSwitchHAService.removeConnection). A deposed master then acknowledges messages that its successor lacks.
inline bool shrinks_without_controller(std::int32_t version) { return version >= kRocketMq540; }

// A slave of these versions removes all its topics at each copy from its master, and adds them again
// (SlaveSynchronize.syncTopicConfig). Before 5.3.4, that ends at the first with an attribute. The same holds for groups.
inline bool slaves_drop_topics(std::int32_t version) { return version >= kRocketMq532 && version <= kRocketMq534; }

// The settings in deploy/rocketmq/broker.conf, which gives the reason for each.
const BrokerSettings& recommended_settings();

struct DurabilityRisk {
  std::string found;
  std::string advice;
};
// Returns nothing only if acknowledged messages are known to survive the loss of the master.
std::vector<DurabilityRisk> durability_risks(const BrokerProfile& broker);

}  // namespace gantry::controller
