// Decides which slaves stay in the sync-state set over an election. Pure.
//
// An election leaves the new master alone in the set. With minInSyncReplicas=2 it then refuses its own writes too, and
// drops the POP retries and timer messages that fall due. With slaves in the set, it stores them and waits. The leader
// therefore adds an AlterSyncStateSet to the election's log entry, which every release applies alike.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "controller/elections/broker_settings.h"
#include "replication/command.h"

namespace gantry::controller {

// A live member of the sync-state set, other than the new master, that is known to have every acknowledged message.
struct CompleteReplica {
  std::int64_t id = 0;
  bool blocked = false;
};

struct KeptReplicas {
  std::int64_t master = 0;
  std::vector<std::int64_t> slaves{};
};

// Keeps no slave for a master that can write alone, or that would acknowledge without waiting for them. Sends wait for
// every kept slave, so a blocked one is kept only if the master could not write without it.
KeptReplicas replicas_to_keep(std::int64_t master, const BrokerSettings& settings,
                              std::span<const CompleteReplica> replicas);

// The command that follows the election. Its epochs make it fail if `set` has changed in any other way before that.
replication::AlterSyncStateSet command_to_keep(const replication::ReplicaSet& set, const KeptReplicas& kept);

}  // namespace gantry::controller
