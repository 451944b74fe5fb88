// The part of Replica that fills vacancies: it gathers signs of life, asks succession.h, and proposes the result.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <memory>
#include <tuple>

#include "base/invariant.h"
#include "controller/elections/alerts.h"
#include "controller/elections/replica.h"

namespace gantry::controller {

using replication::ElectionReason;
using replication::ElectMaster;
using replication::ReplicaSet;

namespace {

constexpr MonotonicMs kProbeRetryMs = 500;   // A broker that is starting sends a heartbeat before it listens.
constexpr MonotonicMs kReceivingMs = 3'000;  // Several heartbeats.
constexpr MonotonicMs kCrowdedPatience = 3;
constexpr MonotonicMs kShortLogRoundMs = 3'000;  // A broker that was still starting may tell its settings by then.

bool lacks_master(const ReplicaSet& set, std::span<const replication::BrokerFacts> facts) {
  return !set.sync_state_set.empty() && !(set.master_id && replication::is_alive(facts, *set.master_id));
}

// Just after a planned stop, the master can still store queued sends, and the slaves can still fetch them. So a slave's
// log counts as complete only when a second reading agrees.
bool may_still_grow(const BrokerProfile& reading, const std::optional<BrokerProfile>& earlier) {
  const auto is_slave = [](const BrokerProfile& one) { return one.settings && !one.settings->acts_as_master; };
  return is_slave(reading) && !(earlier && is_slave(*earlier) && earlier->log_end == reading.log_end);
}

std::string short_log_refusal(const ReplicaSet& set, const ShortLog& log) {
  const Alert alert = short_log_alert(set, log);
  return fmt::format("{}; {}", alert.message, alert.advice);
}

}  // namespace

std::vector<replication::BrokerFacts> Replica::election_facts(const ReplicaSet& set) const {
  auto all = liveness_.facts(set, now());
  if (stopping_until_.empty()) return all;
  for (auto& facts : all) facts.alive &= !stopping_until_.contains({set.broker_name, facts.broker_id});
  return all;
}

void Replica::add_probe_result(const Vacancy& vacancy, Contender& broker) {
  const auto found = vacancy.probes.find(broker.facts.broker_id);
  if (found == vacancy.probes.end()) return;
  const Probe& asked = found->second;
  const bool done = asked.round == vacancy.round && !asked.in_flight;
  broker.heard |= done && asked.answered;
  broker.probing &= !(done && (asked.answered || asked.failed));
  broker.profile = asked.profile;
  broker.measuring &= !(asked.round == vacancy.round && asked.ended);
  broker.measured = done && asked.answered && broker.profile->log_end;
  if (broker.measured)
    std::tie(broker.facts.epoch, broker.facts.max_offset) = std::max(*broker.profile->log_end, position_of(broker));
}

std::vector<Contender> Replica::contenders(const ReplicaSet& set) const {
  const auto vacancy = vacancies_.find(set.broker_name);
  const MonotonicMs master_heard =
      std::max(leading_since_, liveness_.last_heard(set.cluster_name, set.broker_name, set.master_id.value_or(0)));
  std::vector<Contender> all;
  for (const auto& facts : election_facts(set)) {
    Contender& one = all.emplace_back(facts, std::string(set.address_of(facts.broker_id)));
    one.probing = one.measuring = facts.alive && probe;
    one.learner = is_learner(set, facts.broker_id);
    one.unfit = fitness(set, facts.broker_id).is_unfit();
    one.confirmed = liveness_.confirm_offsets(set, facts.broker_id);
    const MonotonicMs advanced = liveness_.last_advanced(set.cluster_name, set.broker_name, facts.broker_id);
    one.receiving = advanced > std::max(master_heard + kReceivingMs, now() - kReceivingMs);
    if (vacancy == vacancies_.end()) continue;
    const Vacancy& open = vacancy->second;
    one.heard = liveness_.last_heard(set.cluster_name, set.broker_name, facts.broker_id) >=
                open.since + settings_.candidate_delay_ms;
    add_probe_result(open, one);
    one.heard &= facts.alive;
  }
  return all;
}

// With old state, a broker that this controller does not know may be the real master.
std::vector<Contender> Replica::contenders_of_old_state(const ReplicaSet& set) const {
  std::vector<Contender> all = contenders(set);
  const auto vacancy = vacancies_.find(set.broker_name);
  liveness_.visit_alive_of(set.cluster_name, set.broker_name, now(), [&](const Heartbeat& broker) {
    if (broker.broker_id < set.next_broker_id || all.size() >= replication::kMembersMax) return;
    Contender& one = all.emplace_back(
        replication::BrokerFacts{broker.broker_id, true, broker.epoch, broker.max_offset, broker.priority},
        std::string(broker.address));
    one.measuring = static_cast<bool>(probe);
    if (vacancy != vacancies_.end()) add_probe_result(vacancy->second, one);
    one.learner = one.profile && one.profile->settings && one.profile->settings->async_learner;
  });
  // The ID that has replaced another may be newer than the state too.
  std::vector<replication::Member> known;
  known.reserve(all.size());
  for (const Contender& one : all) known.push_back({one.facts.broker_id, one.address, {}});
  std::erase_if(all, [&](const Contender& one) {
    return replication::is_superseded(known, one.facts.broker_id, one.facts.alive);
  });
  for (Contender& one : all) {
    one.heard =
        liveness_.heard_lately(set.cluster_name, set.broker_name, one.facts.broker_id, now()) && one.facts.alive;
  }
  return all;
}

// The time that a set waits for its turn does not count against its brokers. While many sets are probed, a slow
// response is more likely to come from that load, so it is awaited for longer.
bool Replica::is_patient(const Vacancy& vacancy) const {
  if (probe && !vacancy.probed_at) return true;
  const MonotonicMs began = vacancy.probed_at ? *vacancy.probed_at - settings_.candidate_delay_ms : vacancy.since;
  const bool crowded = probe_turns_.full() || began - vacancy.since >= Turns::kSlowMs;
  return now() - began < settings_.candidate_wait_ms * (crowded ? kCrowdedPatience : 1);
}

Succession Replica::succession(const ReplicaSet& set, std::optional<std::int64_t> asking) const {
  std::vector<Contender> members = contenders(set);
  for (Contender& one : members) one.heard |= one.facts.broker_id == asking && one.facts.alive;
  const auto vacancy = vacancies_.find(set.broker_name);
  const bool patient = vacancy == vacancies_.end() || is_patient(vacancy->second);
  if (just_switched_.contains(set.broker_name)) {
    if (auto plan = plan_return_of_former_master(set, members, patient)) return *std::move(plan);
  }
  return plan_succession(set, std::move(members), unclean_allowed(), patient);
}

std::optional<Succession> Replica::succession_for(const ElectMaster& election) const {
  const ReplicaSet* set = state_.find(election.broker_name);
  if (!set || election.reason == ElectionReason::operator_designated || !lacks_master(*set, election_facts(*set)))
    return std::nullopt;
  return succession(*set, election.reason == ElectionReason::broker_asked ? election.broker_id : std::nullopt);
}

void Replica::add_facts(ElectMaster& election) const {
  election.proposed_at_ms = wall_ms();
  if (auto plan = succession_for(election)) {
    election.facts = std::move(plan->facts);
    election.unclean_allowed = plan->unclean_allowed;
    return;
  }
  election.facts = facts(election.broker_name);
  election.unclean_allowed = unclean_allowed();
  const ReplicaSet* set = state_.find(election.broker_name);
  if (!set || !set->master_id || election.reason != ElectionReason::operator_designated) return;
  // A working master is not given up for a broker that has missed several heartbeats.
  for (auto& facts : election.facts) {
    if (facts.broker_id == election.broker_id && facts.broker_id != set->master_id)
      facts.alive &= liveness_.heard_lately(set->cluster_name, set->broker_name, facts.broker_id, now());
  }
}

std::optional<Error> Replica::why_not_now(const ElectMaster& election) const {
  const ReplicaSet* set = state_.find(election.broker_name);
  if (switching_.contains(election.broker_name) && election.reason != ElectionReason::operator_designated)
    return Error{Errc::unavailable, fmt::format("a planned switch of {} is in progress", election.broker_name)};
  if (set && set->unconfirmed()) {
    return Error{Errc::unavailable,
                 fmt::format("the state of {} was restored, and its brokers have not confirmed it; see gantry "
                             "controller status",
                             set->broker_name)};
  }
  if (set && state_age(*set) == StateAge::old) {
    return Error{Errc::unavailable,
                 fmt::format("the brokers of {} are at a higher epoch than this controller, which has to catch up "
                             "first; see gantry controller status",
                             set->broker_name)};
  }
  const auto plan = succession_for(election);
  if (!plan) return std::nullopt;
  if (plan->action == Succession::Action::wait) {
    return Error{Errc::unavailable,
                 fmt::format("the controller is checking which brokers of {} are alive; try again", set->broker_name)};
  }
  if (plan->action == Succession::Action::keep) {
    return Error{Errc::unavailable,
                 fmt::format("the master of {} still replicates to its slaves, and replacing it could lose messages; "
                             "stop it, or designate a broker",
                             set->broker_name)};
  }
  if (plan->action == Succession::Action::withhold) {
    return Error{Errc::unavailable,
                 fmt::format("broker {} of {} could accept no send alone, and electing it could lose messages; start "
                             "another broker, or designate it",
                             plan->candidate, set->broker_name)};
  }
  if (plan->action == Succession::Action::await_log && plan->short_log)
    return Error{Errc::unavailable, short_log_refusal(*set, *plan->short_log)};
  return std::nullopt;
}

std::optional<replication::Outcome> Replica::refuse_short_log(const ElectMaster& election) const {
  if (!leading_ || election.reason != ElectionReason::operator_designated || unclean_allowed()) return std::nullopt;
  const ReplicaSet* set = state_.find(election.broker_name);
  if (!set || !election.broker_id || !set->member(*election.broker_id) || !lacks_master(*set, election_facts(*set)))
    return std::nullopt;
  const std::vector<Contender> members = contenders(*set);
  const auto log = short_log_of(*set, members, contender_of(members, *election.broker_id));
  if (!log) return std::nullopt;
  return replication::Outcome{.verdict = replication::Verdict::elect_master_failed,
                              .remark = short_log_refusal(*set, *log)};
}

std::optional<ShortLog> Replica::rejected_log(std::string_view broker_name) const {
  const auto vacancy = vacancies_.find(broker_name);
  return vacancy == vacancies_.end() ? std::nullopt : vacancy->second.rejected_log;
}

Fitness Replica::fitness(const ReplicaSet& set, std::int64_t broker_id) const {
  if (broker_id == set.master_id) return {Fitness::Verdict::fit};
  const QueueComparison* compared = comparison(set, broker_id);
  return compared ? judge_fitness(*compared) : Fitness();
}

StateAge Replica::state_age(const ReplicaSet& set) const { return age_of(set, liveness_.facts(set, now())); }

std::optional<std::int64_t> Replica::withheld_candidate(std::string_view broker_name) const {
  const auto vacancy = vacancies_.find(broker_name);
  return vacancy == vacancies_.end() ? std::nullopt : vacancy->second.withheld;
}

void Replica::elect_if_awaited(const Heartbeat& returned) {
  const ReplicaSet* set = leading_ ? state_.find(returned.broker_name) : nullptr;
  if (!set || set->cluster_name != returned.cluster_name || set->master_id) return;
  // Signs of life from before its return may be old, and its own first heartbeats may have waited in the network.
  if (const auto vacancy = vacancies_.find(set->broker_name); vacancy != vacancies_.end()) {
    if (vacancy->second.withheld || vacancy->second.rejected_log) begin_round(vacancy->second);
  }
  judge(*set);
}

void Replica::begin_round(Vacancy& vacancy) {
  vacancy.since = now();
  vacancy.round = ++rounds_;
  vacancy.withheld.reset();
  vacancy.probed_at.reset();
  vacancy.newest_at_start.reset();
}

void Replica::judge_vacancies() {
  for (auto next = vacancies_.begin(); next != vacancies_.end();) {
    if (next->second.queued && probe_turns_.full()) {
      ++next;
      continue;
    }
    const std::string name = next->first;
    if (const ReplicaSet* set = state_.find(name)) {
      judge(*set);
    } else {
      vacancies_.erase(next);
    }
    next = vacancies_.upper_bound(name);
  }
}

void Replica::judge(const ReplicaSet& set, ElectionReason reason) {
  if (electing_.contains(set.broker_name) || switching_.contains(set.broker_name)) return;
  const auto facts = election_facts(set);
  const bool old_state = age_of(set, facts) == StateAge::old;
  const bool anyone_alive = std::ranges::any_of(facts, &replication::BrokerFacts::alive);
  if ((!old_state && !lacks_master(set, facts)) || (!set.master_id && !anyone_alive)) {
    if (!vacancies_.empty()) vacancies_.erase(set.broker_name);
    return;
  }
  const auto [place, is_new] = vacancies_.try_emplace(set.broker_name);
  Vacancy& vacancy = place->second;
  // The audit can notice a loss just before the event that has its reason.
  if (is_new || reason != ElectionReason::expired) vacancy.reason = reason;
  if (std::exchange(vacancy.old_state, old_state) != old_state || is_new) begin_round(vacancy);
  if (old_state) return catch_up_when_ready(set, vacancy);

  const Succession plan = succession(set, std::nullopt);
  const bool keep = plan.action == Succession::Action::keep;
  const bool kept = std::exchange(vacancy.master_kept, keep);
  if (keep && !kept) {
    spdlog::warn(
        "controller: the master of {} sends no heartbeats, but stays while its slaves receive messages from "
        "it; check its network to the controllers",
        set.broker_name);
  }
  if (keep) return;
  if (kept) return begin_round(vacancy);  // The signs of life are old by now.
  const bool withhold = plan.action == Succession::Action::withhold;
  vacancy.withheld = withhold ? std::optional(plan.candidate) : std::nullopt;
  const bool awaits_log = plan.action == Succession::Action::await_log;
  if (awaits_log || !plan.short_log) vacancy.rejected_log = plan.short_log;
  if (plan.action == Succession::Action::wait) return send_probes(set, vacancy, contenders(set));
  if (plan.action == Succession::Action::elect || set.master_id) return propose_election(set, vacancy, plan);
  if (awaits_log && now() - vacancy.since >= kShortLogRoundMs) begin_round(vacancy);
  if (!withhold && !awaits_log) vacancies_.erase(place);
}

void Replica::send_probes(const ReplicaSet& set, Vacancy& vacancy, const std::vector<Contender>& brokers) {
  if (!probe || now() - vacancy.since < settings_.candidate_delay_ms) return;
  Turns::Turn turn;
  if (!vacancy.probed_at) {
    turn = probe_turns_.take(now());
    vacancy.queued = !turn;
    if (!turn) return;
    vacancy.probed_at = now();
  }
  for (const Contender& broker : brokers) {
    if (!broker.facts.alive) continue;
    Probe& asked = vacancy.probes[broker.facts.broker_id];
    const bool settled = asked.in_flight || asked.answered || asked.failed || now() - asked.sent_at < kProbeRetryMs;
    if (asked.round == vacancy.round && settled) continue;
    asked = {.round = vacancy.round,
             .in_flight = true,
             .ended = asked.ended && asked.round == vacancy.round,
             .sent_at = now(),
             .profile = std::move(asked.profile)};
    probe(set.broker_name, broker.address,
          [this, turn, name = set.broker_name, id = broker.facts.broker_id, was_heard = broker.heard,
           round = vacancy.round, stopped = set.stopped_for_switch()](std::optional<BrokerProfile> profile) {
            const auto open = vacancies_.find(name);
            if (open == vacancies_.end() || open->second.round != round) return;
            Probe& answered = open->second.probes[id];
            answered.in_flight = false;
            if (stopped && profile && profile->may_belong_to(name) && may_still_grow(*profile, answered.profile)) {
              answered.sent_at = now();
              answered.profile = std::move(profile);
              return;
            }
            answered.ended = true;
            answered.answered = profile && profile->may_belong_to(name);
            answered.failed = !answered.answered && was_heard;
            if (answered.answered && profile->settings) set_learner(name, id, profile->settings->async_learner);
            if (answered.answered) answered.profile = std::move(profile);
          });
  }
}

void Replica::propose_election(const ReplicaSet& set, const Vacancy& vacancy, const Succession& plan) {
  ElectMaster command{.broker_name = set.broker_name,
                      .reason = set.master_id ? vacancy.reason : ElectionReason::member_returned,
                      .broker_id = set.master_id,
                      .facts = plan.facts,
                      .unclean_allowed = plan.unclean_allowed,
                      .expected_master_epoch = set.master_epoch,
                      .proposed_at_ms = wall_ms()};
  electing_.insert(set.broker_name);
  // If it is refused or lost on the way, the vacancy is still there at the next tick.
  submit_succession(std::move(command), plan,
                    [this, name = set.broker_name](const Result<replication::Applied>& applied) {
                      electing_.erase(name);
                      const ReplicaSet* after = state_.find(name);
                      if (!leading_ || !after) return;
                      // Signs of life are old by the time that a write fails.
                      const auto open = vacancies_.find(name);
                      if (!applied && open != vacancies_.end()) begin_round(open->second);
                      // The new master may have been lost while its election was in flight.
                      if (applied && applied->role_changed) judge(*after);
                    });
  wake();
}

std::vector<std::int64_t> Replica::kept_after_promotion(const ReplicaSet& set) const {
  const auto found = lone_elections_.find(set.broker_name);
  if (found == lone_elections_.end()) return {};
  const LoneElection& election = found->second;
  if (election.master_epoch != set.master_epoch - 1 || election.kept.master != set.master_id) return {};
  return election.kept.slaves;
}

void Replica::submit_succession(ElectMaster election, const Succession& plan, Writes::Done done) {
  const ReplicaSet* set = state_.find(election.broker_name);
  if (plan.readmits_candidate && set && set->master_id) {
    writes_.submit(
        command_to_alter(*set, {*set->master_id, plan.candidate}), [](const Result<replication::Applied>&) {}, now());
  }
  if (plan.short_log && on_short_master) {
    done = [this, log = *plan.short_log, done = std::move(done)](const Result<replication::Applied>& applied) mutable {
      if (applied && applied->role_changed && applied->role_changed->master_id == log.broker_id)
        on_short_master(*state_.find(applied->role_changed->broker_name), log);
      done(applied);
    };
  }
  if (plan.lost_bytes > 0 && on_loss) {
    done = [this, bytes = plan.lost_bytes,
            done = std::move(done)](const Result<replication::Applied>& applied) mutable {
      if (applied && applied->role_changed) on_loss(*state_.find(applied->role_changed->broker_name), bytes);
      done(applied);
    };
  }
  submit_election(std::move(election), plan.kept, std::move(done));
}

// Slaves are added at once only if no other election can come first. Otherwise that command could apply to a
// master that has already begun alone.
void Replica::submit_election(ElectMaster election, const KeptReplicas& kept, Writes::Done done) {
  const ReplicaSet* set = state_.find(election.broker_name);
  if (!set) return writes_.submit(std::move(election), std::move(done), now());
  if (kept.slaves.empty() || !kept.with_election || lone_elections_.contains(set->broker_name)) {
    const std::uint64_t number = ++rounds_;
    lone_elections_[set->broker_name] = {number, set->master_epoch, kept};
    return writes_.submit(
        std::move(election),
        [this, number, name = set->broker_name,
         done = std::move(done)](const Result<replication::Applied>& applied) mutable {
          const auto latest = lone_elections_.find(name);
          if (applied && latest != lone_elections_.end() && latest->second.number == number)
            lone_elections_.erase(latest);
          done(applied);
        },
        now());
  }
  const auto elected = std::make_shared<Result<replication::Applied>>(fail(Errc::timeout, "the outcome is unknown"));
  writes_.submit(
      std::move(election), [elected](const Result<replication::Applied>& applied) { *elected = applied; }, now());
  writes_.submit(
      command_to_keep(*set, kept),
      [elected, done = std::move(done)](const Result<replication::Applied>& altered) mutable {
        if (*elected && altered && altered->outcome.changed) {
          (*elected)->outcome.sync_state_set = altered->outcome.sync_state_set;
          (*elected)->outcome.sync_state_set_epoch = altered->outcome.sync_state_set_epoch;
        }
        done(*elected);
      },
      now());
}

void Replica::catch_up_when_ready(const ReplicaSet& set, Vacancy& vacancy) {
  std::vector<Contender> brokers = contenders_of_old_state(set);
  // The state does not say who is in sync now, so any missing broker may be the only one with all messages.
  const auto is_running = [&](const Contender& one) {
    return one.facts.alive && liveness_.alive(set.cluster_name, set.broker_name, one.facts.broker_id, now());
  };
  // A broker that has started without a role sends a heartbeat only every 5 s. The round's readings stay valid over
  // such a gap unless a log grows.
  const bool log_grows = vacancy.newest_at_start && newest_position(brokers) > *vacancy.newest_at_start;
  if (!std::ranges::all_of(brokers, is_running) || (log_grows && !std::ranges::all_of(brokers, &Contender::heard)))
    return begin_round(vacancy);
  if (!vacancy.newest_at_start) vacancy.newest_at_start = newest_position(brokers);
  for (Contender& one : brokers) {
    one.heard = liveness_.last_heard(set.cluster_name, set.broker_name, one.facts.broker_id) >=
                vacancy.since + settings_.candidate_delay_ms;
  }
  send_probes(set, vacancy, brokers);
  const auto is_awaited = [](const Contender& one) { return !one.heard || one.measuring; };
  if (std::ranges::any_of(brokers, is_awaited) || is_patient(vacancy)) return;
  const auto plan = plan_catch_up(set, brokers, *vacancy.newest_at_start);
  begin_round(vacancy);  // In case this attempt fails.
  if (plan) catch_up(set, brokers, *plan, [](const Result<replication::Applied>&) {});
}

void Replica::catch_up(const ReplicaSet& set, const std::vector<Contender>& brokers, const KeptReplicas& kept,
                       Writes::Done done) {
  auto commands = catch_up_commands(set, brokers, kept, wall_ms());
  if (!commands) {
    spdlog::warn("controller: cannot catch up with the brokers of {}: {}", set.broker_name, commands.error().message);
    return done(std::unexpected(commands.error()));
  }
  electing_.insert(set.broker_name);
  writes_.submit_together(
      std::move(*commands),
      [this, name = set.broker_name, stored_epoch = set.master_epoch,
       done = std::move(done)](const Result<replication::Applied>& applied) mutable {
        electing_.erase(name);
        const ReplicaSet* after = state_.find(name);
        if (applied && invariant(after && after->master_epoch > stored_epoch, "catching up raises the epoch") &&
            on_caught_up)
          on_caught_up(*after, stored_epoch);
        done(applied);
      },
      now());
}

void Replica::stop_for_switch(const std::string& broker_name, std::int32_t master_epoch, Writes::Done done) {
  // Without facts nobody is alive, so the set keeps its sync-state set and loses its master.
  write(ElectMaster{.broker_name = broker_name,
                    .reason = ElectionReason::member_returned,
                    .expected_master_epoch = master_epoch,
                    .proposed_at_ms = wall_ms()},
        [this, broker_name, done = std::move(done)](const Result<replication::Applied>& applied) mutable {
          if (leading_ && applied && applied->role_changed) switching_.insert(broker_name);
          done(applied);
        });
}

void Replica::end_switch(std::string_view broker_name) {
  if (switching_.erase(std::string(broker_name)) == 0) return;
  if (const ReplicaSet* set = state_.find(broker_name); set && leading_) judge(*set);
}

void Replica::master_shut_down(std::string_view broker_name, std::int32_t master_epoch) {
  const ReplicaSet* set = state_.find(broker_name);
  if (!leading_ || !set || !set->master_id || set->master_epoch != master_epoch) return;
  broker_stopping(set->broker_name, *set->master_id);
  judge(*set, ElectionReason::connection_closed);
}

void Replica::broker_stopping(const std::string& broker_name, std::int64_t broker_id) {
  if (!leading_ || !stopping_until_.try_emplace({broker_name, broker_id}, now() + kStoppingMs).second) return;
  spdlog::info("controller: broker {} of {} has closed its port and left the name servers", broker_id, broker_name);
}

// A broker registers before its first heartbeat, so this master has restarted unseen, as when the controllers were down.
// If it kept its epoch, it would record a new start for that epoch, and its slaves could never match its log again.
void Replica::notice_restart(const replication::RegisterBroker& broker) {
  const ReplicaSet* set = leading_ && !failed_ ? state_.find(broker.broker_name) : nullptr;
  if (!set || set->cluster_name != broker.cluster_name || set->master_id != broker.broker_id) return;
  if (set->address_of(broker.broker_id) != broker.address || state_age(*set) == StateAge::old) return;
  if (liveness_.heard(set->cluster_name, set->broker_name, broker.broker_id) &&
      liveness_.heard_lately(set->cluster_name, set->broker_name, broker.broker_id, now()))
    return;
  spdlog::info("controller: the master of {} has restarted", set->broker_name);
  // Without facts nobody is elected yet. The entry precedes the registration, whose response then names no master.
  writes_.submit(
      ElectMaster{.broker_name = set->broker_name,
                  .reason = ElectionReason::connection_closed,
                  .broker_id = set->master_id,
                  .expected_master_epoch = set->master_epoch,
                  .proposed_at_ms = wall_ms()},
      [](const Result<replication::Applied>&) {}, now());
}

void Replica::set_learner(const std::string& broker_name, std::int64_t broker_id, bool learner) {
  const ReplicaSet* set = state_.find(broker_name);
  if (learner && set && set->member(broker_id)) {
    learners_.emplace(broker_name, broker_id);
  } else {
    learners_.erase({broker_name, broker_id});
  }
}

bool Replica::is_learner(const ReplicaSet& set, std::int64_t broker_id) const {
  return !learners_.empty() && !set.in_sync(broker_id) && learners_.contains({set.broker_name, broker_id});
}

void Replica::force_master(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                           Writes::Done done) {
  notice_standstill();
  if (!leading_ || !heard_long_enough() || electing_.contains(broker_name)) {
    return done(fail(Errc::unavailable,
                     "the leader is new and may not have heard every broker yet, or an election of "
                     "this set is in flight; try again in a few seconds"));
  }
  const ReplicaSet* set = state_.find(broker_name);
  if (set && (cluster_name.empty() || cluster_name == set->cluster_name)) {
    const std::vector<Contender> brokers = contenders_of_old_state(*set);
    const auto is_wanted = [&](const Contender& one) { return one.facts.broker_id == broker_id && one.heard; };
    const bool outdated = set->unconfirmed() || newest_position(brokers).first > set->master_epoch;
    if (outdated && std::ranges::any_of(brokers, is_wanted))
      return catch_up(*set, brokers, {broker_id}, std::move(done));
  }
  ElectMaster election{.cluster_name = std::string(cluster_name),
                       .broker_name = std::string(broker_name),
                       .reason = ElectionReason::operator_designated,
                       .broker_id = broker_id};
  add_facts(election);
  election.unclean_allowed = true;
  // An in-sync broker that is known to be short does not stand in the way.
  const std::vector<Contender> members = set && !set->master_id ? contenders(*set) : std::vector<Contender>();
  for (const Contender& one : members) {
    if (one.facts.broker_id != broker_id && short_log_of(*set, members, one))
      std::erase_if(election.facts, [&](const auto& facts) { return facts.broker_id == one.facts.broker_id; });
  }
  write(std::move(election), std::move(done));
}

}  // namespace gantry::controller
