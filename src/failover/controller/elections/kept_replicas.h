// Decides which brokers stay in the sync-state set over an election. Pure.
//
// An election leaves the new master alone in the set. With minInSyncReplicas=2 it then refuses its own writes too, and
// drops the POP retries and timer messages that fall due. With slaves in the set, it stores them and waits. The leader
// therefore follows the election with an AlterSyncStateSet, which every release applies alike.
//
// A log is replicated in chunks, so a slave's log and its confirm offset can each end inside a message. A broker repairs
// both only if it is alone in the set when it becomes the master. Otherwise it waits forever to dispatch that message, or
// appends to half of it. So the others are added in the response to the new master's first report, one round trip after
// its promotion, unless a planned switch has seen that it needs no repair (message_boundary.h).
//
// A slave's first handshake often fails, and from RocketMQ 5.4.0 on the master then drops it without asking. So the old
// master stays as a placeholder, dead or alive: it has every acknowledged message, and the new master acknowledges none
// while it waits for it. Handovers connects the other slaves first, and gives its place to the first that joins.
// A placeholder can return with less than it had, so it is elected only if its log is long enough (short_logs.h).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "controller/elections/broker_settings.h"
#include "replication/command.h"

namespace gantry::controller {

struct KeptReplicas {
  std::int64_t master = 0;
  std::vector<std::int64_t> slaves{};
  bool with_election = false;  // They are added in the election's own log entry.
};

// `complete`: the other members of the sync-state set that have every acknowledged message. Keeps nobody for a master
// that can write alone, or that would acknowledge without waiting. With the old master, it keeps just enough to write.
KeptReplicas replicas_to_keep(std::int64_t master, const BrokerSettings& settings, std::vector<std::int64_t> complete,
                              std::optional<std::int64_t> old_master);

// The command with which the leader changes the sync-state set in the name of the set's master, whoever is alive.
replication::AlterSyncStateSet command_to_alter(const replication::ReplicaSet& set, std::vector<std::int64_t> members);

// The command that follows the election. Its epochs make it fail if `set` has changed in any other way before that.
replication::AlterSyncStateSet command_to_keep(const replication::ReplicaSet& set, const KeptReplicas& kept);

}  // namespace gantry::controller
