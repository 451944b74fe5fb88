// Decides when the leader may replace a lost master. Pure.
//
// These rules only choose what the leader proposes. The state machine and the log's format know nothing of them, so
// every release applies the resulting entries alike.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "controller/elections/contender.h"
#include "controller/elections/kept_replicas.h"
#include "replication/command.h"
#include "replication/replica_set.h"

namespace gantry::controller {

struct Succession {
  enum class Action {
    no_candidate,
    wait,      // For a sign of life.
    withhold,  // The candidate could accept no send, while the missing brokers may be acknowledging messages.
    keep,      // The master is cut off from the controllers only: it still replicates to all its slaves.
    elect,
  };
  Action action = Action::no_candidate;
  std::int64_t candidate = 0;  // Unless there is none.
  // For the ElectMaster command. Brokers that must not be elected appear as not alive.
  std::vector<replication::BrokerFacts> facts{};
  bool unclean_allowed = false;
  KeptReplicas kept{};
};

// `members`: one for each member of `set`, whose master is lost or absent. `patient`: the best candidate may still be
// heard, so a worse one has to wait. A master that was stopped for a planned switch gets its role back, because only it
// is known to hold everything, unless it is blocked and another broker has its whole log.
Succession plan_succession(const replication::ReplicaSet& set, std::span<const Contender> members, bool unclean_allowed,
                           bool patient);

}  // namespace gantry::controller
