// Decides when the leader may replace a lost master, and how it repairs a set whose stored state is older than its
// brokers. Pure.
//
// These rules only choose what the leader proposes. The state machine and the log's format know nothing of them, so
// every release applies the resulting entries alike.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "controller/elections/broker_settings.h"
#include "controller/elections/kept_replicas.h"
#include "replication/command.h"
#include "replication/replica_set.h"

namespace gantry::controller {

// What the leader knows of one broker of a set.
struct Contender {
  replication::BrokerFacts facts;
  std::string address{};
  bool heard = false;    // It has given a sign of life since the master was lost.
  bool probing = false;  // The response to the leader's probe may still come.
  std::optional<BrokerProfile> profile{};
  bool receiving = false;  // Its log still grows, seconds after the master was last heard.
  bool measuring = false;  // Its first probe has not ended, so its offset may be a second old.
  bool learner = false;    // It has asyncLearner=true, and never joins the sync-state set as a slave.
  bool measured = false;   // It has told this round of probes the end of its log.
};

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

// How the brokers' epochs compare with the stored one. Only a controller issues epochs, so a higher one means either
// that this state is old, or that a broker was given the store of another set.
enum class StateAge {
  current,
  doubtful,  // Only brokers outside the sync-state set are ahead.
  old,       // A member of the sync-state set is ahead, or the state was restored and is not confirmed.
};
StateAge age_of(const replication::ReplicaSet& set, std::span<const replication::BrokerFacts> facts);

using LogPosition = std::pair<std::int32_t, std::int64_t>;  // Epoch and offset.
LogPosition newest_position(std::span<const Contender> brokers);

// The broker that should be the master of a set with old state, or nullopt if none is heard. Offsets in heartbeats are
// up to a second old, so a slave can seem ahead of its master. A broker that acts as the master therefore wins if it
// has reached `earlier`, the newest position of any broker at least one heartbeat ago.
std::optional<std::int64_t> newest_broker(std::span<const Contender> brokers, LogPosition earlier);

// The commands that move `set` past its brokers' epochs and elect `master`. They must go into one log entry. Live
// `brokers` that are not members become members, because they may have joined after the state was saved.
// Errors: invalid_argument if the result would exceed a limit of the state machine.
Result<std::vector<replication::Command>> catch_up_commands(const replication::ReplicaSet& set,
                                                            std::span<const Contender> brokers, std::int64_t master,
                                                            std::int64_t wall_ms);

// A sync-state set epoch above any that a broker can have seen since `stored` was saved. Heartbeats do not carry that
// epoch, and a master ignores lower ones. It follows the wall clock, so it also grows if one backup is restored twice.
std::int32_t sync_state_epoch_after_restore(std::int32_t stored, std::int64_t wall_ms);

}  // namespace gantry::controller
