// Carries each change of master through to the brokers, in the order that lets them resume soonest:
//
// 1. demote: the old master is notified (NOTIFY_BROKER_ROLE_CHANGED). It stops taking sends and drops its slaves.
//    A planned switch has done that before the election.
// 2. promote: the new master is notified. If it has queues that end too early, their groups' offsets are lowered first.
// 3. restore: it is given what it lacks of the old master's metadata, before the slaves copy that from it.
// 4. route: the name servers are polled until they name it, because a notified slave asks them for its master.
// 5. replicate: each slave is notified and given the master's replication address (EXCHANGE_BROKER_HA_INFO). A slave
//    that misses it asks the name servers again only after 30 s. This step is reported as `reconnect` until the slaves
//    that the election kept in the sync-state set have connected.
//
// Every step has a time limit, after which the next one begins. Brokers ignore repeated requests, so a new leader
// simply starts again for every set that is not in sync. Runs on the service thread, with no socket or clock of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "controller/elections/replica.h"
#include "controller/metadata/metadata_transfer.h"
#include "wire/command.h"

namespace gantry::controller {

class Handovers {
 public:
  static constexpr MonotonicMs kGiveUpAfterMs = 120'000;  // Brokers then rely on their own polling.
  static constexpr MonotonicMs kHoldMaxMs = 2'000;        // Brokers wait 3 s for a response.

  // Further sets wait until these have notified their slaves. Those whose master has just been elected go first.
  static constexpr std::size_t kSetsAtOnce = 256;

  using Reader = std::move_only_function<void(bool in_turn)>;

  enum class Step { demote, promote, restore, route, reconnect, replicate };
  struct Progress {
    Step step = Step::demote;
    std::map<std::int64_t, std::string> problems;  // The latest failed request, by broker id.
    std::optional<std::int64_t> min_in_sync;       // The new master's minInSyncReplicas, once it is known.
    std::string not_restored;                      // What the new master may lack, and why.
    std::set<std::int64_t> blocked;                // See BrokerSettings::blocked. Nothing waits for these brokers.
  };

  // `replica` must outlive this object. `tune_brokers`: haSendHeartbeatInterval may be lowered on the brokers.
  Handovers(const Replica& replica, BrokerCall call, bool tune_brokers = false)
      : replica_(replica), call_(std::move(call)), tune_brokers_(tune_brokers) {}

  // The set's master changed. Replaces a handover of that set that is in progress. `inheritance`: the metadata that the
  // new master must have, if any is known.
  void begin(const replication::ReplicaSet& set, MetadataPtr inheritance = nullptr);
  // Resumes handovers when this node has become the leader, and drops them when it no longer is or `enabled` is false.
  void tick(bool enabled);
  bool queued() const { return turns_.full(); }

  // Whether a broker's poll for its master should wait. It would change its role out of turn, and from RocketMQ 5.4.0
  // on the old master would then acknowledge its pending sends alone.
  bool holds(std::string_view broker_name, std::int64_t broker_id) const;
  // Calls `reader` once the slaves are being notified, or else out of turn after kHoldMaxMs. Requires holds().
  void hold(std::string_view broker_name, Reader reader);

  // If `change` is from a master that got notice_without_members(), returns the command to write in its place, with its
  // facts. That command adds the kept brokers, unless the handover has gone on without them.
  std::optional<replication::AlterSyncStateSet> complete_first_report(const replication::AlterSyncStateSet& change);
  // Takes the placeholder (kept_replicas.h) out of a change that adds a slave in its place. The master adopts the set
  // in the response, and then acknowledges the sends that it has stored. The result, if there is one, must be written
  // just before `change`.
  [[nodiscard]] std::optional<replication::AlterSyncStateSet> replace_placeholder(
      replication::AlterSyncStateSet& change);
  // A new master requests at once to drop the slaves that have not connected yet. Returns whether `change` would leave it
  // unable to write while its slaves are still on their way.
  bool drops_kept_slaves(const replication::AlterSyncStateSet& change) const;
  // Finds out whether the master still waits for the whole stored sync-state set. Only then is it safe to refuse such a
  // change: from RocketMQ 5.4.0 on, a master drops a disconnected slave before it asks. Requires drops_kept_slaves().
  void check_master_waits(std::string_view broker_name, std::function<void(bool waits)> done);

  // Empty if the latest handover is complete or was given up.
  std::optional<Progress> progress(std::string_view broker_name) const;

 private:
  struct Handover;
  using Answered = std::function<void(Handover&, const Result<wire::Command>&)>;

  void admit();
  void resume(const replication::ReplicaSet& set);
  // Returns false when the handover has ended.
  bool advance(Handover& handover);
  void enter(Handover& handover, Step step, MonotonicMs delay_ms);
  void demote(Handover& handover, const replication::ReplicaSet& set);
  void read_stopped_master(Handover& handover, const replication::ReplicaSet& set);
  void observe(Handover& handover, const replication::ReplicaSet& set, std::int64_t broker_id);
  void lower_offsets(Handover& handover, const replication::ReplicaSet& set);
  void promote(Handover& handover, const replication::ReplicaSet& set);
  void restore(Handover& handover, const replication::ReplicaSet& set);
  void tune(Handover& handover, const std::string& address);
  void await_route(Handover& handover, const replication::ReplicaSet& set);
  bool replicate(Handover& handover, const replication::ReplicaSet& set);
  void check_connections(Handover& handover, const replication::ReplicaSet& set);
  void instruct(Handover& handover, const replication::ReplicaSet& set, std::int64_t broker_id);
  void notify(Handover& handover, const replication::ReplicaSet& set, std::int64_t broker_id, MonotonicMs timeout_ms,
              Answered then);
  void ask_broker(Handover& handover, const replication::ReplicaSet& set, std::int64_t broker_id, wire::Command request,
                  MonotonicMs timeout_ms, Answered then);
  // `then` is called only while the handover is still the current one of its set.
  static void ask(Handover& handover, const std::string& address, wire::Command request, MonotonicMs timeout_ms,
                  Answered then);
  static void ask_through(const BrokerCall& call, Handover& handover, const std::string& address, wire::Command request,
                          MonotonicMs timeout_ms, Answered then);
  std::int64_t able_to_join(const replication::ReplicaSet& set) const;  // Live brokers other than learners.
  bool alive(const replication::ReplicaSet& set, std::int64_t broker_id) const;
  bool is_out_of_sync(const replication::ReplicaSet& set, std::int64_t broker_id) const;  // And not superseded.
  static void release_readers(Handover& handover, bool in_turn);

  const Replica& replica_;
  BrokerCall call_;
  bool tune_brokers_;
  std::map<std::string, std::shared_ptr<Handover>, std::less<>> handovers_;
  Turns turns_{kSetsAtOnce};
  raft::Term resumed_in_ = 0;
  net::LogLimit refusal_log_{std::chrono::minutes(1)};
};

std::string_view to_string(Handovers::Step step);

}  // namespace gantry::controller
