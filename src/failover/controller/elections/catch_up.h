// Decides how the leader repairs a set whose stored state is older than its brokers, as after a restore. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/error.h"
#include "controller/elections/contender.h"
#include "controller/elections/kept_replicas.h"
#include "replication/command.h"
#include "replication/replica_set.h"

namespace gantry::controller {

// How the brokers' epochs compare with the stored one. Only a controller issues epochs, so a higher one means either
// that this state is old, or that a broker was given the store of another set.
enum class StateAge {
  current,
  doubtful,  // Only brokers outside the sync-state set are ahead.
  old,       // A member of the sync-state set is ahead, or the state was restored and is not confirmed.
};
StateAge age_of(const replication::ReplicaSet& set, std::span<const replication::BrokerFacts> facts);

// The master of a set with old state, and the slaves that stay in sync with it. Empty if it is not safe to choose yet.
// `earlier` is the newest position of any broker at least one heartbeat ago, and all `brokers` have been heard since.
//
// Nothing stops the running master first, so electing another broker would lose the sends that it takes meanwhile. The
// offsets do not tell who it is: they are read at different times, so a slave can seem to be ahead.
std::optional<KeptReplicas> plan_catch_up(const replication::ReplicaSet& set, std::span<const Contender> brokers,
                                          LogPosition earlier);

// The commands that move `set` past its brokers' epochs and elect a master. They must go into one log entry. Live
// `brokers` that are not members become members, because they may have joined after the state was saved.
// Errors: invalid_argument if the result would exceed a limit of the state machine.
Result<std::vector<replication::Command>> catch_up_commands(const replication::ReplicaSet& set,
                                                            std::span<const Contender> brokers,
                                                            const KeptReplicas& kept, std::int64_t wall_ms);

// A sync-state set epoch above any that a broker can have seen since `stored` was saved. Heartbeats do not carry that
// epoch, and a master ignores lower ones. It follows the wall clock, so it also grows if one backup is restored twice.
std::int32_t sync_state_epoch_after_restore(std::int32_t stored, std::int64_t wall_ms);

}  // namespace gantry::controller
