// The requests with which the leader steers replication between Apache brokers, and their responses. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "controller/elections/broker_settings.h"
#include "replication/replica_set.h"
#include "wire/command.h"

namespace gantry::controller {

// NOTIFY_BROKER_ROLE_CHANGED with the set's master and epochs.
wire::Command role_notice(const replication::ReplicaSet& set);

// The same for a new master, with an empty sync-state set at the epoch before its election. It takes up its role as if it
// were alone, reports at once that it is in sync, and adopts the set in the response. Without a response, its next poll
// brings the stored set. The previous master must not get this notice, because it has that epoch, and would keep its set.
wire::Command notice_without_members(const replication::ReplicaSet& set);

// NOTIFY_BROKER_ROLE_CHANGED that makes the broker at `address` a slave of no master, at the set's epoch. The broker
// rejects sends, and stops delivering delayed messages. It copies no metadata, because it is given its own address as
// the master's, and it still serves its log to the other replicas.
wire::Command stop_notice(const replication::ReplicaSet& set, std::string_view address);

// EXCHANGE_BROKER_HA_INFO that gives a slave its master's replication address. A slave whose connection failed sleeps
// for 5 s unless that address changes, so consecutive values of `attempt` spell its port differently. With an
// empty address, the slave keeps its connection but does not open another.
wire::Command follow_request(std::string_view replication_address, std::string_view master_address,
                             std::uint32_t attempt);

// GET_BROKER_MEMBER_GROUP, for a name server.
wire::Command member_group_request(const replication::ReplicaSet& set);
bool names_master(std::string_view member_group_body, std::string_view address);
bool names_broker(std::string_view member_group_body, std::string_view address);  // In any role.

// Empty unless the broker responded to GET_BROKER_CONFIG with its settings.
std::optional<BrokerSettings> settings_in(const Result<wire::Command>& response);

// The response to GET_BROKER_EPOCH_CACHE.
struct LogEnd {
  std::string cluster_name;
  std::string broker_name;
  std::int32_t epoch = -1;  // Of its newest data.
  std::int64_t offset = 0;

  bool is_of(std::string_view cluster, std::string_view set) const {
    return cluster_name == cluster && broker_name == set;
  }
};
// Empty unless the broker responded with its log's end.
std::optional<LogEnd> log_end_of(const Result<wire::Command>& response);

// A master's response to GET_BROKER_HA_STATUS. Both counts include the master.
struct ReplicationStatus {
  std::int64_t awaited = 0;    // The size of its own sync-state set.
  std::int64_t connected = 0;  // The members of that set that have reported an offset to it.
};
// Empty unless the broker responded as a master.
std::optional<ReplicationStatus> replication_status_of(const Result<wire::Command>& response);

}  // namespace gantry::controller
