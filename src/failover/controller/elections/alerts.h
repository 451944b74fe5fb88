// Conditions that prevent failover, or soon will, even though the Raft group is healthy. The log, `status`, `doctor`
// and the dashboard all show the texts made here.
#pragma once

#include <boost/json/array.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controller/elections/short_logs.h"
#include "controller/storage/java_store.h"
#include "net/certificate_expiry.h"
#include "replication/facts.h"
#include "replication/limits.h"
#include "replication/replica_set.h"

namespace gantry::controller {

// A replica set with at least this many broker ids raises an alert.
inline constexpr std::size_t kBrokerIdsWarning = replication::kMembersMax * 3 / 4;

struct Alert {
  std::string kind;       // Such as "import_pending". The functions below make one kind each.
  bool critical = false;  // Failover does not work now.
  std::string message;
  std::string advice;
};

struct FailoverHealth {
  bool import_pending = false;      // The Java controller left data, and this group has no replica sets.
  std::size_t unknown_brokers = 0;  // Running brokers that are not members of any replica set.
  std::size_t sets_near_id_limit = 0;
  std::size_t sets_behind_brokers = 0;      // A live broker has a higher epoch than the set, or it is unconfirmed.
  std::size_t elections_withheld = 0;       // Known only to the leader.
  std::size_t slaves_lacking_metadata = 0;  // Known only to the leader.
  std::size_t slaves_with_mismatched_queues = 0;  // Known only to the leader.
  std::size_t sets_stalled = 0;                   // Known only to the leader.
  bool elected_short_log = false;                 // This node has done so in the last hour.
  std::vector<Alert> alerts;                      // Critical ones first.
};

Alert import_pending_alert(const JavaStore& store, const Config& config);
// `examples` names some of the `count` brokers. `has_sets`: this group already manages replica sets.
Alert unknown_brokers_alert(std::size_t count, const std::vector<std::string>& examples, bool has_sets,
                            const Config& config);
// The advice lists the ids that are neither alive nor in sync.
Alert broker_id_limit_alert(const replication::ReplicaSet& set, const std::vector<replication::BrokerFacts>& facts,
                            const Config& config);

// `is_old`: the set's state is known to be out of date, so that it does not fail over.
Alert state_behind_alert(const replication::ReplicaSet& set, const std::vector<replication::BrokerFacts>& facts,
                         bool is_old);
Alert state_unconfirmed_alert(const replication::ReplicaSet& set);
// `lacked`: from describe_keys().
Alert metadata_missing_alert(std::string_view set, std::string_view slave_address, std::string_view lacked);
// `topics`: from describe_keys(). `where`: "earlier" or "later".
Alert queue_mismatch_alert(std::string_view set, std::string_view slave_address, std::string_view topics,
                           std::string_view where, std::string_view remedy);
Alert other_messages_alert(std::string_view set, std::string_view slave_address, std::int64_t offset);
Alert stuck_slave_alert(const replication::ReplicaSet& set, const replication::BrokerFacts& slave);
Alert loss_alert(const replication::ReplicaSet& set, std::int64_t bytes);
Alert caught_up_alert(const replication::ReplicaSet& set, std::int32_t stored_epoch);
Alert election_withheld_alert(const replication::ReplicaSet& set, std::int64_t candidate);
Alert short_log_alert(const replication::ReplicaSet& set, const ShortLog& log);
Alert short_master_alert(const replication::ReplicaSet& set, const ShortLog& log);
// `stuck_slaves`: the IDs of those that the master is known to wait for.
Alert stall_alert(std::string_view set, std::int64_t confirm_offset, const std::vector<std::int64_t>& stuck_slaves);
Alert automatic_switch_alert(const replication::ReplicaSet& set);
// Empty unless one of the certificates expires within three weeks.
std::optional<Alert> certificate_alert(const std::vector<net::CertificateExpiry>& certificates, std::int64_t now_s,
                                       const Config& config);

boost::json::array alerts_json(const std::vector<Alert>& alerts);

}  // namespace gantry::controller
