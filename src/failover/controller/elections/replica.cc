#include "controller/elections/replica.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <tuple>

#include "base/invariant.h"
#include "replication/checks.h"
#include "replication/explanation.h"
#include "replication/malformed.h"

namespace gantry::controller {

using replication::BrokerFacts;
using replication::ElectionReason;
using replication::ElectMaster;
using replication::ReplicaSet;

namespace {

ElectionReason reason_of(LostBroker::Why why) {
  switch (why) {
    case LostBroker::Why::connection_closed: return ElectionReason::connection_closed;
    case LostBroker::Why::never_heard: return ElectionReason::expired;
    case LostBroker::Why::silent: break;
  }
  return ElectionReason::silent;
}

// What brokers sent while this node stood still waits to be read: until then their silence is its own.
constexpr MonotonicMs kStoodStillMs = 1'000;
constexpr MonotonicMs kSettledAfterMs = 3'000;
// A tick this late, after this many heartbeats, is overload. Brokers close connections whose requests time out, and do
// so for a while after it has ended.
constexpr MonotonicMs kOverloadedRoundMs = 500;
constexpr std::size_t kOverloadedHeartbeats = 1'000;
constexpr MonotonicMs kSettledAfterOverloadMs = 30'000;
constexpr std::size_t kTicksPerSweep = 2'000,
                      kSweptPerTickMin = 16;  // All brokers are looked at in less than a minute.

const Error kNotLeader{Errc::unavailable, "this controller does not lead"};
const Error kNotYet{Errc::unavailable, "this controller has only just begun to lead; try again"};

}  // namespace

Replica::Replica(ReplicaSettings settings, ReplicatedLog& log, Env env)
    : settings_(settings),
      log_(log),
      env_(std::move(env)),
      liveness_(settings.brokers_max, [this](const Heartbeat& heartbeat) { return standing_of(heartbeat); }),
      writes_(log, settings.writes, settings.formats),
      reads_(log, settings.reads) {}

// ---- requests

std::optional<Error> Replica::too_early(const replication::Command& command) const {
  const auto* clean = std::get_if<replication::CleanBrokerData>(&command);
  const auto* registers = std::get_if<replication::RegisterBroker>(&command);
  // these decide by a book of heartbeats, which presumes nobody alive yet
  const bool by_heartbeats = clean || registers || std::holds_alternative<ElectMaster>(command);
  if (by_heartbeats && !leading_) return kNotYet;
  if (const auto* election = std::get_if<ElectMaster>(&command)) return why_not_now(*election);
  if (heard_long_enough()) return std::nullopt;
  const MonotonicMs wait = leading_since_ + settings_.heartbeat_timeout_ms - now();
  if (registers) {
    const ReplicaSet* set = state_.find(registers->broker_name);
    const std::string_view registered = set ? set->address_of(registers->broker_id) : std::string_view{};
    if (!registered.empty() && registered != registers->address &&
        !liveness_.heard(set->cluster_name, set->broker_name, registers->broker_id)) {
      return Error{Errc::unavailable,
                   fmt::format("broker {} of {} is registered at {}, and this controller may not have "
                               "heard yet that it lives there: try again {} ms later",
                               registers->broker_id, registers->broker_name, registered, wait)};
    }
  }
  if (clean && !clean->clean_living_broker) {
    return Error{
        Errc::unavailable,
        fmt::format("this controller leads since {} ms, and may not have heard yet of a broker that lives: try "
                    "again {} ms later, or clean living brokers too (-l of cleanBrokerMetadata)",
                    now() - leading_since_, wait)};
  }
  return std::nullopt;
}

void Replica::request(replication::Command command, Writes::Done done) {
  notice_standstill();  // whose heartbeats are among the facts
  if (const auto* registers = std::get_if<replication::RegisterBroker>(&command)) {
    if (is_duplicate({registers->cluster_name, registers->broker_name, registers->broker_id, registers->address})) {
      return done(replication::refuse(
          replication::Verdict::broker_id_invalid,
          "the broker at {:?} has run beside broker {} of {} with the same id, and could lose its messages as a "
          "slave; see docs/failover/controller-migration.md, or stop it for {} s if it is meant to replace that one",
          registers->address, registers->broker_id, registers->broker_name,
          DuplicateBrokers::kForgottenAfterMs / 1'000));
    }
    notice_restart(*registers);
  }
  if (const auto* election = std::get_if<ElectMaster>(&command)) {
    if (auto refused = refuse_short_log(*election)) return done(replication::Applied{*std::move(refused), {}});
  }
  write(with_facts(std::move(command)), std::move(done));
}

void Replica::write(replication::Command command, Writes::Done done, const KeptReplicas& kept) {
  if (failed_) return done(std::unexpected(*failed_));
  if (!leads()) return done(std::unexpected(kNotLeader));
  if (auto early = too_early(command)) return done(std::unexpected(*std::move(early)));
  if (auto refused = replication::refuse_malformed(command)) return done(replication::Applied{std::move(*refused), {}});
  if (auto* election = std::get_if<ElectMaster>(&command)) {
    const Succession plan = succession_for(*election).value_or(Succession{.kept = kept});
    submit_succession(std::move(*election), plan, std::move(done));
  } else {
    writes_.submit(std::move(command), std::move(done), now());
  }
  wake();
}

void Replica::read(Reads::Ready ready) {
  if (failed_) return ready(std::unexpected(*failed_));
  reads_.submit(std::move(ready), now());
  wake();
}

void Replica::wake() {
  if (writes_.gathered() || reads_.gathered()) env_.flush_soon();
}

void Replica::flush() {
  writes_.flush();
  reads_.flush();
}

void Replica::notice_standstill() {
  const MonotonicMs at = now();
  if (at - std::exchange(active_at_, at) > kStoodStillMs) active_since_ = at;
  const MonotonicMs passed = ticked_ ? at - *ticked_ : 0;
  if (passed <= kStoodStillMs) return;
  spdlog::warn("controller: this process was stalled for {} ms: is the machine overloaded, or was it suspended?",
               passed);
  liveness_.stood_still(passed, now());
  ticked_ = now();
  settled_at_ = std::max(settled_at_, now() + kSettledAfterMs);
}

void Replica::tick(MonotonicMs relayed_until) {
  if (failed_) return;
  notice_standstill();
  const MonotonicMs previous = std::exchange(previous_tick_, now());
  if (std::exchange(heartbeats_since_tick_, 0) >= kOverloadedHeartbeats && now() - previous > kOverloadedRoundMs)
    settled_at_ = now() + kSettledAfterOverloadMs;
  // The rest of a late round does not count either.
  if (ticked_ && now() - previous > kStoodStillMs) liveness_.stood_still(now() - *ticked_, now());
  ticked_ = now();
  // Under lasting overload every tick is late, and no timeout would ever end. The timer queues with the sockets, so
  // whatever arrived before the previous tick has been read.
  if (!settled()) liveness_.confirm_silence(active_since_, std::min(previous, relayed_until));
  std::vector<LostBroker> silent;
  liveness_.expire(now(), silent);
  lost(silent);
  liveness_.forget_silent(
      now(), liveness_.size() / kTicksPerSweep + kSweptPerTickMin,
      [this](auto cluster, auto broker, auto id) { return member(cluster, broker, id) != nullptr; });
  writes_.expire(now());
  reads_.expire(now());
  probe_turns_.tick(now());
  std::erase_if(stopping_until_, [this](const auto& entry) { return entry.second <= now(); });
  if (leading_) {
    judge_vacancies();
    audit();
  }
  flush();
}

// ---- brokers that come and go

void Replica::heartbeat(const Heartbeat& heartbeat) {
  notice_standstill();
  ++heartbeats_since_tick_;
  const auto seen = liveness_.on_heartbeat(heartbeat, now());
  if (seen == Liveness::Seen::refused) return refused(heartbeat);
  if (seen == Liveness::Seen::elsewhere) return elsewhere(heartbeat);
  if (seen == Liveness::Seen::back) elect_if_awaited(heartbeat);
}

void Replica::merge_heartbeats(raft::NodeId from, const HeartbeatReport& report, MonotonicMs requested_at) {
  if (failed_) return;
  notice_standstill();
  std::vector<LostBroker> closed;
  std::vector<Heartbeat> returned;
  const MonotonicMs at = now();
  for (const ReportedHeartbeat& one : report.heartbeats) {
    const Heartbeat heartbeat{one.cluster_name, one.broker_name, one.broker_id,  one.address,
                              one.epoch,        one.max_offset,  one.timeout_ms, one.priority,
                              0,                one.confirm_offset};
    if (one.closed) {
      liveness_.on_relayed_close(from, heartbeat, at, closed);
      continue;
    }
    const auto seen = liveness_.on_relayed(from, heartbeat, requested_at - one.age_ms, at);
    if (seen == Liveness::Seen::back) returned.push_back(heartbeat);
    if (seen == Liveness::Seen::elsewhere && leading_) elsewhere(heartbeat);
  }
  // Elections wait until the whole report is merged, so that they see every candidate in it.
  lost(closed);
  for (const Heartbeat& heartbeat : returned) elect_if_awaited(heartbeat);
}

void Replica::relay_lost(raft::NodeId peer) {
  std::vector<LostBroker> closed;
  liveness_.on_relay_lost(peer, closed);
  lost(closed);
}

const replication::Member* Replica::member(std::string_view cluster_name, std::string_view broker_name,
                                           std::int64_t broker_id) const {
  const ReplicaSet* set = state_.find(broker_name);
  return set && set->cluster_name == cluster_name ? set->member(broker_id) : nullptr;
}

Liveness::Standing Replica::standing_of(const Heartbeat& heartbeat) const {
  const auto* known = member(heartbeat.cluster_name, heartbeat.broker_name, heartbeat.broker_id);
  if (!known) return Liveness::Standing::stranger;
  return known->address == heartbeat.address ? Liveness::Standing::member : Liveness::Standing::elsewhere;
}

// Brokers register only when they start. Where an older registration came late, over the newer one, a broker is not where it is
// thought to be, and nobody but its heartbeats says so. Who is at the registered address has a whole timeout to be heard first.
void Replica::elsewhere(const Heartbeat& heartbeat) {
  const auto& [cluster_name, broker_name, id] =
      std::tie(heartbeat.cluster_name, heartbeat.broker_name, heartbeat.broker_id);
  const MonotonicMs heard = std::max(liveness_.last_seen(cluster_name, broker_name, id), leading_since_);
  if (!is_duplicate(heartbeat) && leading_ && now() - heard >= settings_.heartbeat_timeout_ms) {
    if (!moving_.emplace(broker_name).second) return;
    replication::RegisterBroker command;
    command.cluster_name = cluster_name;
    command.broker_name = broker_name;
    command.broker_id = id;
    command.address = heartbeat.address;
    return request(std::move(command), [this, name = std::string(broker_name)](const auto&) { moving_.erase(name); });
  }
  if (!elsewhere_log_.admit(net::LogLimit::Clock::time_point(std::chrono::milliseconds(now())))) return;
  spdlog::warn(
      "controller: a broker at {} sends heartbeats as broker {} of {}, which is registered at {}: they are ignored "
      "while the set's registered brokers may be alive. Check whether two brokers use one ID, as after "
      "copying a store. A broker that has moved registers again, which ends this warning",
      heartbeat.address, id, broker_name, state_.find(broker_name)->address_of(id));
}

bool Replica::is_duplicate(const Heartbeat& broker) {
  const auto* known = member(broker.cluster_name, broker.broker_name, broker.broker_id);
  if (!known || known->address == broker.address || !replication::is_address(broker.address)) return false;
  const bool has_run_beside =
      duplicates_.add({std::string(broker.broker_name), broker.broker_id, known->address, std::string(broker.address)},
                      liveness_.last_heard(broker.cluster_name, broker.broker_name, broker.broker_id), now());
  const auto is_other = [&](const BrokerFacts& one) { return one.alive && one.broker_id != broker.broker_id; };
  return has_run_beside && std::ranges::any_of(facts(broker.broker_name), is_other);
}

void Replica::refused(const Heartbeat& heartbeat) {
  ++heartbeats_refused_;
  if (!refused_log_.admit(net::LogLimit::Clock::time_point(std::chrono::milliseconds(now())))) return;
  spdlog::warn(
      "controller: the limit of {} tracked brokers is reached, so a heartbeat of broker {} of {} in {}, which is in "
      "no replica set, was dropped; {} dropped so far",
      liveness_.size(), heartbeat.broker_id, heartbeat.broker_name, heartbeat.cluster_name, heartbeats_refused_);
}

void Replica::connection_closed(std::uint64_t connection, bool by_peer) {
  notice_standstill();
  // A broker that had no answer for 3 s closes its connection and opens another one, whose heartbeats are read after this.
  if (!by_peer || !settled()) return liveness_.on_dropped(connection);
  std::vector<LostBroker> closed;
  liveness_.on_closed(connection, closed);
  lost(closed);
}

void Replica::accept_queue_overflowed() {
  if (ticked_) liveness_.stood_still(now() - *ticked_, now());
  ticked_ = active_since_ = now();
  settled_at_ = now() + kSettledAfterOverloadMs;
}

void Replica::lost(const std::vector<LostBroker>& brokers) {
  for (const LostBroker& broker : brokers) {
    const ReplicaSet* set = state_.find(broker.broker_name);
    const bool master = set && set->cluster_name == broker.cluster_name && set->master_id == broker.broker_id;
    if (leading_ && master) judge(*set, reason_of(broker.why));
  }
}

std::vector<BrokerFacts> Replica::facts(std::string_view broker_name) const {
  const ReplicaSet* set = state_.find(broker_name);
  return set ? liveness_.facts(*set, now()) : std::vector<BrokerFacts>{};
}

replication::Command Replica::with_facts(replication::Command command) const {
  if (auto* alter = std::get_if<replication::AlterSyncStateSet>(&command)) {
    alter->facts = facts(alter->broker_name);
  } else if (auto* asked = std::get_if<ElectMaster>(&command)) {
    add_facts(*asked);
  } else if (auto* registered = std::get_if<replication::RegisterBroker>(&command)) {
    registered->facts = facts(registered->broker_name);
    const auto heard =
        liveness_.address(registered->cluster_name, registered->broker_name, registered->broker_id, now());
    const ReplicaSet* set = state_.find(registered->broker_name);
    if (set && set->address_of(registered->broker_id) == heard) registered->heartbeat_address = heard;
    registered->proposed_at_ms = wall_ms();
  } else if (auto* clean = std::get_if<replication::CleanBrokerData>(&command)) {
    clean->facts = facts(clean->broker_name);
    clean->proposed_at_ms = wall_ms();
  } else if (auto* imported = std::get_if<replication::ImportReplicaSet>(&command)) {
    imported->proposed_at_ms = wall_ms();
  }
  return command;
}

// What no event tells, or what an election that failed has left: a master that is gone while another could be it.
void Replica::audit() {
  const auto& sets = state_.sets();
  auto set = sets.upper_bound(audited_);
  for (std::size_t i = 0; i < std::min(settings_.audited_per_tick, sets.size()); ++i) {
    if (set == sets.end()) set = sets.begin();
    const ReplicaSet& replicas = set->second;
    audited_ = set->first;
    ++set;
    judge(replicas);
  }
}

// ---- the log

void Replica::on_proposed(Token token, const Result<raft::Proposal>& proposal) { writes_.on_proposed(token, proposal); }

void Replica::on_read(Token token, const Result<raft::Index>& index) {
  reads_.on_read(token, index);
  wake();
}

void Replica::on_restore(raft::Index index, const std::string& snapshot) {
  replication::State fresh;
  std::uint32_t version = 1;
  if (!snapshot.empty()) {
    auto state = settings_.formats.decode_snapshot(snapshot);
    if (!state) return on_failed(in_context(fmt::format("the snapshot at entry {}", index), state.error()));
    fresh = std::move(*state);
    version = settings_.formats.snapshot_version(snapshot).value_or(version);
  }
  state_version_ = version;
  state_ = std::move(fresh);
  just_switched_.clear();
  applied_ = index;
  bytes_since_snapshot_ = entries_since_snapshot_ = 0;
  if (on_sets_gone) on_sets_gone();
  writes_.on_restore(index);
  reads_.on_applied(index);
  log_.applied(index);
}

void Replica::on_committed(std::vector<raft::Output::Committed> entries) {
  for (const auto& entry : entries) {
    if (failed_) return;
    auto ours = writes_.take(entry.index, entry.term);
    if (!ours.commands.empty()) {
      for (std::size_t i = 0; i < ours.commands.size(); ++i) apply(ours.commands[i], &ours.done[i]);
    } else if (!entry.data.empty()) {
      auto commands = settings_.formats.decode_entry(entry.data);
      if (!commands) return on_failed(in_context(fmt::format("log entry {}", entry.index), commands.error()));
      for (const auto& command : *commands) apply(command, nullptr);
    }
    if (!entry.data.empty()) state_version_ = std::max(state_version_, settings_.formats.entry_version(entry.data));
    applied_ = entry.index;
    applied_term_ = entry.term;
    bytes_since_snapshot_ += entry.data.size();
    ++entries_since_snapshot_;
  }
  if (failed_ || entries.empty()) return;
  begin_to_lead_when_ready();
  reads_.on_applied(applied_);
  log_.applied(applied_);
  snapshot_when_due();
  wake();
}

// Of members that are none any more nothing is to be expected; one that still lives is seen again by its next heartbeat.
void Replica::forget_cleaned(const ReplicaSet& before) {
  const ReplicaSet* now = state_.find(before.broker_name);
  for (const auto& member : before.members) {
    if (now && now->member(member.broker_id)) continue;
    liveness_.forget(before.cluster_name, before.broker_name, member.broker_id);
    learners_.erase({before.broker_name, member.broker_id});
  }
}

void Replica::track_switch(std::string_view broker_name, const replication::Applied& applied) {
  if (const auto found = just_switched_.find(broker_name); found != just_switched_.end()) just_switched_.erase(found);
  if (!applied.role_changed || applied.role_changed->record.reason != ElectionReason::operator_designated) return;
  const auto& history = state_.find(broker_name)->elections;
  if (history.size() > 1 && history[history.size() - 2].is_planned_stop()) just_switched_.emplace(broker_name);
}

void Replica::apply(const replication::Command& command, Writes::Done* done) {
  std::optional<ReplicaSet> before;
  if (const auto* clean = std::get_if<replication::CleanBrokerData>(&command)) {
    if (const ReplicaSet* set = state_.find(clean->broker_name)) before = *set;
  }
  const replication::Applied applied = state_.apply(command);
  if (applied.outcome.changed) track_switch(replication::broker_name_of(command), applied);
  const bool planned_stop = applied.role_changed && applied.role_changed->record.is_planned_stop();
  if (const auto* election = std::get_if<ElectMaster>(&command); election && leading_ && on_election && !planned_stop)
    on_election(*election, applied.outcome);
  if (applied.role_changed) {
    const auto& change = *applied.role_changed;
    const ReplicaSet& changed = *state_.find(change.broker_name);
    const auto& history = changed.elections;
    invariant(history.size() < 2 || history[history.size() - 2].master_epoch < change.master_epoch,
              "every change of master has a higher epoch than the one before");
    invariant(!change.master_id || changed.in_sync(*change.master_id), "a master is in its sync-state set");
    // the leader's line tells it once; a follower, or a start that reads its log again, would tell it as if it were new
    spdlog::log(leading_ ? spdlog::level::info : spdlog::level::debug, "controller: {} of {}: {}", change.broker_name,
                change.cluster_name, replication::line_of(change.record));
    // one that asked to be master may send its first heartbeat only now: it has a full timeout for it
    if (const auto* asked = std::get_if<ElectMaster>(&command); asked && leading_ && change.master_id) {
      const bool spoke = asked->reason == ElectionReason::broker_asked && asked->broker_id == change.master_id;
      if (spoke) liveness_.returning(change.cluster_name, change.broker_name, *change.master_id, now());
      liveness_.expect(change.cluster_name, change.broker_name, *change.master_id, settings_.heartbeat_timeout_ms,
                       now());
    }
    if (change.master_id) {
      vacancies_.erase(change.broker_name);
      stopping_until_.erase({change.broker_name, *change.master_id});
    }
    if (on_role_changed) on_role_changed(change, leading_);
  }
  if (before) forget_cleaned(*before);
  const auto* registered = std::get_if<replication::RegisterBroker>(&command);
  if (registered && applied.outcome.verdict == replication::Verdict::success) {
    liveness_.restarted(*state_.find(registered->broker_name), registered->broker_id);
    stopping_until_.erase({registered->broker_name, registered->broker_id});
  }
  if (registered && applied.outcome.changed)
    liveness_.moved(state_.find(registered->broker_name)->cluster_name, registered->broker_name, registered->broker_id,
                    now());
  if (before && !state_.find(before->broker_name) && on_sets_gone) on_sets_gone();
  const auto* imported = std::get_if<replication::ImportReplicaSet>(&command);
  if (imported && leading_ && applied.outcome.changed && imported->master_id) {
    liveness_.expect(imported->cluster_name, imported->broker_name, *imported->master_id, settings_.imported_timeout_ms,
                     now());
  }
  if (done) (*done)(applied);
  // cleaned, or started anew elsewhere: another one may be elected now, and the audit comes round only later
  if (leading_ && applied.role_changed && !applied.role_changed->master_id) {
    if (const ReplicaSet* set = state_.find(applied.role_changed->broker_name)) judge(*set);
  }
}

void Replica::snapshot_when_due() {
  if (bytes_since_snapshot_ < settings_.snapshot_after_bytes &&
      entries_since_snapshot_ < settings_.snapshot_after_entries) {
    return;
  }
  take_snapshot();
}

Replica::SnapshotTaken Replica::take_snapshot() {
  bytes_since_snapshot_ = entries_since_snapshot_ = 0;
  std::string bytes = encode_state();
  const SnapshotTaken taken{applied_, bytes.size()};
  log_.snapshot(applied_, std::move(bytes));
  return taken;
}

void Replica::on_snapshot_wanted() {
  if (!failed_ && applied_ > 0) take_snapshot();
}

void Replica::on_leadership(const raft::Output::Leadership& leadership) {
  const bool led = leads();
  const raft::Term before = leadership_.term;
  leadership_ = leadership;
  if (led && (!leads() || leadership.term != before)) {
    leading_ = false;
    liveness_.follow();
    electing_.clear();
    moving_.clear();
    switching_.clear();
    lone_elections_.clear();
    vacancies_.clear();
  }
  begin_to_lead_when_ready();
  if (on_leadership_changed) on_leadership_changed();
}

// Once an entry of its own term is applied, so are all of former terms: the state is the newest.
void Replica::begin_to_lead_when_ready() {
  if (!leads() || leading_ || applied_term_ != leadership_.term) return;
  leading_ = true;
  leading_since_ = now();
  liveness_.lead(now());
  for (const auto& [name, set] : state_.sets()) {
    if (!set.master_id) continue;
    const bool imported = !set.elections.empty() && set.elections.back().reason == ElectionReason::imported;
    liveness_.expect(set.cluster_name, name, *set.master_id,
                     imported ? settings_.imported_timeout_ms : settings_.heartbeat_timeout_ms, now());
  }
}

void Replica::on_members(const raft::Members& members) {
  members_ = members;
  if (on_members_changed) on_members_changed();
}

void Replica::stop() {
  if (failed_) return;
  failed_ = Error{Errc::unavailable, "this controller is being stopped; ask another one"};
  leading_ = false;
  writes_.fail_all({Errc::timeout, "the outcome is unknown: this controller is being stopped"});
  reads_.fail_all(*failed_);
}

void Replica::on_failed(const Error& error) {
  if (failed_) return;
  failed_ = error;
  leading_ = false;
  leadership_.role = raft::Role::follower;
  writes_.fail_all({Errc::timeout, "the outcome is unknown: this controller has stopped"});
  reads_.fail_all({Errc::unavailable, "this controller has stopped; ask another one"});
  if (on_stopped) on_stopped(error);
}

}  // namespace gantry::controller
