// Decides when the leader may replace a lost master. Pure.
//
// These rules only choose what the leader proposes. The state machine and the log's format know nothing of them, so
// every release applies the resulting entries alike.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "controller/elections/contender.h"
#include "controller/elections/kept_replicas.h"
#include "controller/elections/short_logs.h"
#include "replication/command.h"
#include "replication/replica_set.h"

namespace gantry::controller {

struct Succession {
  enum class Action {
    no_candidate,
    wait,       // For a sign of life.
    withhold,   // The candidate could accept no send, while the missing brokers may be acknowledging messages.
    keep,       // The master is cut off from the controllers only: it still replicates to all its slaves.
    await_log,  // Every live member of the sync-state set lacks acknowledged messages, and another may return.
    elect,
  };
  Action action = Action::no_candidate;
  std::int64_t candidate = 0;  // Unless there is none.
  // For the ElectMaster command. Brokers that must not be elected appear as not alive.
  std::vector<replication::BrokerFacts> facts{};
  bool unclean_allowed = false;
  KeptReplicas kept{};
  std::optional<ShortLog> short_log{};  // The longest log of the live in-sync brokers, if all of them are short.
  bool readmits_candidate = false;      // It must first be added to the sync-state set.
  std::int64_t lost_bytes =
      0;  // That the lost master had reported, without waiting for slaves, and the candidate lacks.
};

// `members`: one for each member of `set`, whose master is lost or absent. `patient`: the best candidate may still be
// heard, so a worse one has to wait. A master that was stopped for a planned switch gets its role back, because only it
// is known to hold everything, unless it is blocked and another broker has its whole log.
Succession plan_succession(const replication::ReplicaSet& set, std::vector<Contender> members, bool unclean_allowed,
                           bool patient);

// The same for a set that has lost the successor of a planned switch, and whose sync-state set has not changed since that
// election. The former master takes over if the successor cannot have acknowledged anything. Otherwise this is empty.
std::optional<Succession> plan_return_of_former_master(const replication::ReplicaSet& set,
                                                       const std::vector<Contender>& members, bool patient);

}  // namespace gantry::controller
