// One controller's replica of the state, and what it does about it: it applies the log, lets requests write and read,
// keeps the book of heartbeats, and, while it leads, elects masters. The request handlers and the simulation work with
// it; it knows no clock, thread or socket: time comes from Env, consensus is behind ReplicatedLog.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "controller/elections/catch_up.h"
#include "controller/elections/duplicate_brokers.h"
#include "controller/elections/succession.h"
#include "controller/elections/turns.h"
#include "controller/heartbeats/liveness.h"
#include "controller/metadata/fitness.h"
#include "controller/raft_log/reads.h"
#include "controller/raft_log/replicated_log.h"
#include "controller/raft_log/writes.h"
#include "net/log_limit.h"
#include "replication/formats.h"
#include "replication/limits.h"
#include "replication/state.h"

namespace gantry::controller {

struct ReplicaSettings {
  bool unclean_election = false;               // enableElectUncleanMaster
  std::int64_t heartbeat_timeout_ms = 10'000;  // of a broker that was never heard (DEFAULT_BROKER_CHANNEL_EXPIRED_TIME)
  // How long the master of a set that was taken over may take to come: brokers look for other controllers every 2 min
  // (ReplicasManager.updateControllerAddr).
  std::int64_t imported_timeout_ms = 150'000;
  // Brokers that fail together do not stop at the same instant, so a sign of life counts only this long after the loss.
  std::int64_t candidate_delay_ms = 100;
  // How long the best candidate may stay silent before the next is elected. Apache brokers send a heartbeat each second.
  std::int64_t candidate_wait_ms = 1'500;
  std::size_t snapshot_after_bytes = 32u << 20;  // of applied entries
  std::size_t snapshot_after_entries = 200'000;
  std::size_t brokers_max = Liveness::kBrokersMax;
  std::size_t audited_per_tick = 50;  // sets: what no event tells is found by looking at all of them in turn
  std::size_t probed_sets_max = 128;  // At once. Further sets that have lost their master wait.
  replication::Formats formats;
  WriteLimits writes;
  ReadLimits reads;
};

class Replica final : public LogListener {
 public:
  struct Env {
    std::function<MonotonicMs()> now;
    std::function<std::int64_t()> wall_ms;  // since 1970; for people only
    std::function<void()> flush_soon;       // call flush() at the end of this turn
  };

  Replica(ReplicaSettings settings, ReplicatedLog& log, Env env);

  // What somebody wants changed, as he said it: with_facts() is added. The leader's, to be asked first; elsewhere `done`
  // gets unavailable.
  void request(replication::Command command, Writes::Done done);
  // For a command that has its facts. `kept` applies to the election of a designated broker.
  void write(replication::Command command, Writes::Done done, const KeptReplicas& kept = {});
  // Elects the broker although it is out of sync, if no in-sync broker is alive. If brokers of the set are at a higher
  // epoch than the state, it catches up with them, with this broker as the master.
  void force_master(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                    Writes::Done done);
  // Commits an epoch without a master, unless the set has left `master_epoch`. Until end_switch(), or until this node no
  // longer leads, only a designated broker is elected in that set.
  void stop_for_switch(const std::string& broker_name, std::int32_t master_epoch, Writes::Done done);
  void end_switch(std::string_view broker_name);
  // Replaces the master of that epoch although it still sends heartbeats.
  void master_shut_down(std::string_view broker_name, std::int32_t master_epoch);
  // The broker is shutting down, and is no candidate until it registers again, or for kStoppingMs.
  void broker_stopping(const std::string& broker_name, std::int64_t broker_id);
  void set_learner(const std::string& broker_name, std::int64_t broker_id, bool learner);
  // Whether the broker is outside the sync-state set, and had asyncLearner=true when this node last read its settings.
  bool is_learner(const replication::ReplicaSet& set, std::int64_t broker_id) const;
  void read(Reads::Ready ready);                                // on every node
  void flush();                                                 // what has gathered goes to the log
  // To be called every 20 ms. `relayed_until`: see HeartbeatRelay::complete_until().
  void tick(MonotonicMs relayed_until = std::numeric_limits<MonotonicMs>::max());
  // Hands the state of now to the log, which writes it: after which entry it is, and its bytes.
  struct SnapshotTaken {
    raft::Index index = 0;
    std::size_t bytes = 0;
  };
  SnapshotTaken take_snapshot();
  std::string encode_state() const { return settings_.formats.encode_snapshot(state_, state_version_); }

  void stop();  // whatever waits is told; nothing is done any more, and on_stopped is not called

  void heartbeat(const Heartbeat& heartbeat);
  // Ages count back from `requested_at`, so a delayed report never makes a heartbeat look newer than it is.
  void merge_heartbeats(raft::NodeId from, const HeartbeatReport& report, MonotonicMs requested_at);
  void relay_lost(raft::NodeId peer);  // It serves no more heartbeat reports.
  // by_peer: the broker ended it, so it is gone; else nothing is known of it but by its heartbeats, which may come again.
  void connection_closed(std::uint64_t connection, bool by_peer);
  // The kernel may have dropped brokers' connection attempts, so their silence since the last tick says nothing.
  void accept_queue_overflowed();

  // What is asked for, with all that the decision will need of what this controller alone knows: heartbeats, settings, the time
  // of day.
  replication::Command with_facts(replication::Command command) const;

  const replication::State& state() const { return state_; }
  const replication::Member* member(std::string_view cluster_name, std::string_view broker_name,
                                    std::int64_t broker_id) const;  // null: it is none
  const Liveness& liveness() const { return liveness_; }
  Liveness& liveness() { return liveness_; }
  std::vector<replication::BrokerFacts> facts(std::string_view broker_name) const;
  StateAge state_age(const replication::ReplicaSet& set) const;
  // As the leader last compared the broker with its master. Null if it has not. Valid until the next tick.
  const QueueComparison* comparison(const replication::ReplicaSet& set, std::int64_t broker_id) const {
    return find_comparison ? find_comparison(set.broker_name, set.address_of(broker_id)) : nullptr;
  }
  // A master is fit, because the others are compared with it.
  Fitness fitness(const replication::ReplicaSet& set, std::int64_t broker_id) const;
  // The lone candidate that this leader does not elect: see Succession::Action::withhold.
  std::optional<std::int64_t> withheld_candidate(std::string_view broker_name) const;
  // The longest log of a set that has no master because all are too short: see Succession::Action::await_log.
  std::optional<ShortLog> rejected_log(std::string_view broker_name) const;
  // While the election of the set's master is being applied: the brokers to add once that master has its role.
  std::vector<std::int64_t> kept_after_promotion(const replication::ReplicaSet& set) const;
  bool probes_queued() const { return probe_turns_.full(); }
  MonotonicMs now() const { return env_.now(); }
  // False during and shortly after a standstill or overload.
  bool settled() const { return now() >= settled_at_; }
  std::int64_t wall_ms() const { return env_.wall_ms(); }

  bool leads() const { return leadership_.role == raft::Role::leader; }
  bool judges() const { return leading_; }  // It leads, and has applied all entries of earlier terms.
  MonotonicMs led_for_ms() const { return leading_ ? now() - leading_since_ : 0; }
  const raft::Output::Leadership& leadership() const { return leadership_; }
  const raft::Members& members() const { return members_; }
  raft::Index applied() const { return applied_; }
  // A leader is known, and this node has applied log entries or a snapshot.
  bool has_state() const { return leadership_.leader != 0 && applied_ > 0; }
  std::size_t gathered() const { return writes_.gathered() + reads_.gathered(); }  // for the next flush()
  std::size_t writes_waiting() const { return writes_.waiting(); }
  std::size_t reads_waiting() const { return reads_.waiting(); }
  std::uint64_t heartbeats_refused() const { return heartbeats_refused_; }  // of strangers, at the limit of brokers
  void allow_unclean_election(bool allow) { settings_.unclean_election = allow; }

  // Asks a broker for a sign of life, so that an election need not wait for its next heartbeat. `done` gets nothing if
  // the broker does not respond, and must not be called from within. Optional.
  using Probed = std::function<void(std::optional<BrokerProfile>)>;
  std::function<void(const std::string& broker_name, const std::string& address, Probed done)> probe;
  std::function<const QueueComparison*(std::string_view broker_name, std::string_view address)> find_comparison;
  // This leader has elected a master that lacks the end of its predecessor's log: see Succession::lost_bytes.
  std::function<void(const replication::ReplicaSet& set, std::int64_t bytes)> on_loss;
  // This leader has moved a set, which was at `stored_epoch`, past the epochs of its brokers.
  std::function<void(const replication::ReplicaSet& set, std::int32_t stored_epoch)> on_caught_up;
  // This leader has elected a master that lacks acknowledged messages, because no better one could return.
  std::function<void(const replication::ReplicaSet& set, const ShortLog& log)> on_short_master;
  // An election was held, whatever came of it; called where this node leads.
  std::function<void(const replication::ElectMaster&, const replication::Outcome&)> on_election;
  // A master changed, as applied; called on every node, in order. `leads`: it is ours to tell the brokers.
  std::function<void(const replication::RoleChanged&, bool leads)> on_role_changed;
  std::function<void()> on_leadership_changed;
  std::function<void()> on_members_changed;
  std::function<void()> on_sets_gone;            // cleaned, or not in a snapshot that came
  std::function<void(const Error&)> on_stopped;  // the node cannot go on: the log failed, or an entry cannot be read

  // LogListener
  void on_proposed(Token token, const Result<raft::Proposal>& proposal) override;
  void on_read(Token token, const Result<raft::Index>& index) override;
  void on_restore(raft::Index index, const std::string& snapshot) override;
  void on_committed(std::vector<raft::Output::Committed> entries) override;
  void on_leadership(const raft::Output::Leadership& leadership) override;
  void on_members(const raft::Members& members) override;
  void on_snapshot_wanted() override;
  void on_entry_version(std::uint32_t version) override { writes_.write_version(version); }
  void on_failed(const Error& error) override;

 private:
  static constexpr MonotonicMs kStoppingMs = 30'000;  // A stopping broker sends heartbeats for about 9 s.

  struct Probe {
    std::uint64_t round = 0;
    bool in_flight = false;
    bool ended = false;  // One of this round has had its response, or has failed.
    bool answered = false;
    bool failed = false;  // Although the broker had been heard, so asking again is pointless.
    MonotonicMs sent_at = 0;
    std::optional<BrokerProfile> profile;  // Kept from earlier rounds.
  };
  // A set whose master is lost or absent, or whose state is old, while this node leads.
  struct Vacancy {
    replication::ElectionReason reason = replication::ElectionReason::expired;
    bool old_state = false;
    bool master_kept = false;
    MonotonicMs since = 0;  // The start of the round. Earlier signs of life do not count.
    std::uint64_t round = 0;
    bool queued = false;       // The round's probes wait for their turn.
    std::optional<MonotonicMs> probed_at;  // When that turn came.
    std::optional<LogPosition> newest_at_start;  // With old state, once all brokers are heard.
    std::optional<std::int64_t> withheld;
    std::optional<ShortLog> rejected_log;  // It outlasts the round.
    std::map<std::int64_t, Probe> probes;
  };
  struct LoneElection {
    std::uint64_t number = 0;
    std::int32_t master_epoch = 0;  // The set's, before the election.
    KeptReplicas kept;
  };

  std::optional<Error> too_early(const replication::Command& command) const;  // for this leader to judge it
  void apply(const replication::Command& command, Writes::Done* done);
  void track_switch(std::string_view broker_name, const replication::Applied& applied);
  void forget_cleaned(const replication::ReplicaSet& before);
  void begin_to_lead_when_ready();
  void lost(const std::vector<LostBroker>& brokers);
  Liveness::Standing standing_of(const Heartbeat& heartbeat) const;
  void refused(const Heartbeat& heartbeat);
  void elsewhere(const Heartbeat& heartbeat);
  // Records the broker's claim. True if it has run beside the member whose ID it uses, and could become another's slave.
  bool is_duplicate(const Heartbeat& broker);
  void notice_standstill();  // before anything that came meanwhile is looked at
  // Every broker has had the time for a heartbeat to this leader: who was not heard does not live.
  bool heard_long_enough() const { return now() - leading_since_ >= settings_.heartbeat_timeout_ms; }
  bool unclean_allowed() const {
    return settings_.unclean_election && heard_long_enough();
  }  // those in sync come first
  void audit();
  void snapshot_when_due();
  void wake();

  // replica_elections.cc
  // Opens, advances or closes the set's vacancy. `reason` is recorded if its master turns out to be lost.
  void judge(const replication::ReplicaSet& set,
             replication::ElectionReason reason = replication::ElectionReason::expired);
  void judge_vacancies();
  void notice_restart(const replication::RegisterBroker& broker);
  std::vector<replication::BrokerFacts> election_facts(const replication::ReplicaSet& set) const;
  void elect_if_awaited(const Heartbeat& returned);
  void begin_round(Vacancy& vacancy);
  bool is_patient(const Vacancy& vacancy) const;
  void send_probes(const replication::ReplicaSet& set, Vacancy& vacancy, const std::vector<Contender>& brokers);
  static void add_probe_result(const Vacancy& vacancy, Contender& broker);
  std::vector<Contender> contenders(const replication::ReplicaSet& set) const;
  std::vector<Contender> contenders_of_old_state(const replication::ReplicaSet& set) const;
  Succession succession(const replication::ReplicaSet& set, std::optional<std::int64_t> asking) const;
  // Empty unless the request would replace a lost or absent master by the controller's own choice.
  std::optional<Succession> succession_for(const replication::ElectMaster& election) const;
  void add_facts(replication::ElectMaster& election) const;
  std::optional<Error> why_not_now(const replication::ElectMaster& election) const;
  // Empty unless an operator designates a broker that lacks acknowledged messages.
  std::optional<replication::Outcome> refuse_short_log(const replication::ElectMaster& election) const;
  void submit_succession(replication::ElectMaster election, const Succession& plan, Writes::Done done);
  void propose_election(const replication::ReplicaSet& set, const Vacancy& vacancy, const Succession& plan);
  void submit_election(replication::ElectMaster election, const KeptReplicas& kept, Writes::Done done);
  void catch_up_when_ready(const replication::ReplicaSet& set, Vacancy& vacancy);
  void catch_up(const replication::ReplicaSet& set, const std::vector<Contender>& brokers, const KeptReplicas& kept,
                Writes::Done done);

  ReplicaSettings settings_;
  ReplicatedLog& log_;
  Env env_;
  replication::State state_;
  Liveness liveness_;
  Writes writes_;
  Reads reads_;
  raft::Output::Leadership leadership_;
  raft::Members members_;
  raft::Index applied_ = 0;
  raft::Term applied_term_ = 0;
  // Of the entries that led to the state, the highest. Who reads them reads a snapshot in this version, and in no older one is
  // there a place for all that they brought; the same on every node, since it follows from the log.
  std::uint32_t state_version_ = 1;
  MonotonicMs leading_since_ = 0;
  std::optional<MonotonicMs> ticked_;  // last
  MonotonicMs previous_tick_ = 0;      // Unlike ticked_, it is not reset by a standstill.
  std::size_t heartbeats_since_tick_ = 0;
  MonotonicMs active_at_ = 0;          // The last event of any kind.
  MonotonicMs active_since_ = 0;       // The end of the last long gap between events.
  // After a standstill: who closed a connection in it has had the time to open another one.
  MonotonicMs settled_at_ = 0;
  bool leading_ = false;  // and all entries of former terms are applied: now it may judge
  std::size_t bytes_since_snapshot_ = 0;
  std::size_t entries_since_snapshot_ = 0;
  std::set<std::string, std::less<>> electing_;  // sets with an election of ours on its way
  std::set<std::string, std::less<>> moving_;    // sets with a registration of ours on its way
  std::set<std::string, std::less<>> switching_;  // Sets whose master is stopped for a planned switch of ours.
  // By set, the latest election that leaves its master alone, until it is known to be applied.
  std::map<std::string, LoneElection, std::less<>> lone_elections_;
  // The sets whose sync-state set has not changed since a planned switch elected their master.
  std::set<std::string, std::less<>> just_switched_;
  std::set<std::pair<std::string, std::int64_t>> learners_;  // Members only.
  std::map<std::pair<std::string, std::int64_t>, MonotonicMs> stopping_until_;  // See broker_stopping().
  std::string audited_;                          // the last set that was
  std::map<std::string, Vacancy, std::less<>> vacancies_;
  DuplicateBrokers duplicates_;
  std::uint64_t rounds_ = 0;
  Turns probe_turns_{settings_.probed_sets_max};
  std::uint64_t heartbeats_refused_ = 0;
  net::LogLimit refused_log_{std::chrono::minutes(1)};
  net::LogLimit elsewhere_log_{std::chrono::minutes(1)};
  std::optional<Error> failed_;
};

}  // namespace gantry::controller
