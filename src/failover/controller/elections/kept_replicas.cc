#include "controller/elections/kept_replicas.h"

#include <algorithm>

#include "replication/limits.h"

namespace gantry::controller {

KeptReplicas replicas_to_keep(std::int64_t master, const BrokerSettings& settings,
                              std::span<const CompleteReplica> replicas) {
  KeptReplicas kept{master};
  if (!settings.all_ack || settings.min_in_sync < 2) return kept;
  const bool needs_blocked = 1 + std::ranges::count(replicas, false, &CompleteReplica::blocked) < settings.min_in_sync;
  for (const CompleteReplica& replica : replicas) {
    if (!replica.blocked || needs_blocked) kept.slaves.push_back(replica.id);
  }
  return kept;
}

replication::AlterSyncStateSet command_to_keep(const replication::ReplicaSet& set, const KeptReplicas& kept) {
  const auto following = [](std::int32_t epoch) { return epoch < replication::kEpochMax ? epoch + 1 : 0; };
  replication::AlterSyncStateSet command{.broker_name = set.broker_name,
                                         .master_id = kept.master,
                                         .master_epoch = following(set.master_epoch),
                                         .sync_state_set_epoch = following(set.sync_state_set_epoch),
                                         .sync_state_set = kept.slaves};
  command.sync_state_set.push_back(kept.master);
  for (const std::int64_t id : command.sync_state_set) command.facts.push_back({.broker_id = id, .alive = true});
  return command;
}

}  // namespace gantry::controller
