#include "controller/elections/kept_replicas.h"

#include <algorithm>
#include <utility>

#include "replication/limits.h"

namespace gantry::controller {

KeptReplicas replicas_to_keep(std::int64_t master, const BrokerSettings& settings, std::vector<std::int64_t> complete,
                              std::optional<std::int64_t> old_master) {
  if (!settings.all_ack || settings.min_in_sync < 2) return {master};
  if (old_master && std::erase(complete, *old_master) > 0) {
    complete.resize(std::min(complete.size(), static_cast<std::size_t>(settings.min_in_sync - 2)));
    complete.push_back(*old_master);
  }
  return {master, std::move(complete)};
}

replication::AlterSyncStateSet command_to_alter(const replication::ReplicaSet& set, std::vector<std::int64_t> members) {
  replication::AlterSyncStateSet command{.broker_name = set.broker_name,
                                         .master_id = set.master_id.value_or(0),
                                         .master_epoch = set.master_epoch,
                                         .sync_state_set_epoch = set.sync_state_set_epoch,
                                         .sync_state_set = std::move(members)};
  for (const std::int64_t id : command.sync_state_set) command.facts.push_back({.broker_id = id, .alive = true});
  return command;
}

replication::AlterSyncStateSet command_to_keep(const replication::ReplicaSet& set, const KeptReplicas& kept) {
  const auto following = [](std::int32_t epoch) { return epoch < replication::kEpochMax ? epoch + 1 : 0; };
  std::vector<std::int64_t> members = kept.slaves;
  members.push_back(kept.master);
  replication::AlterSyncStateSet command = command_to_alter(set, std::move(members));
  command.master_id = kept.master;
  command.master_epoch = following(set.master_epoch);
  command.sync_state_set_epoch = following(set.sync_state_set_epoch);
  return command;
}

}  // namespace gantry::controller
