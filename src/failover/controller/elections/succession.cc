#include "controller/elections/succession.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "replication/election.h"

namespace gantry::controller {

namespace {

bool is_blocked(const Contender& broker) {
  return broker.profile && broker.profile->settings && broker.profile->settings->blocked;
}

// A learner that is in the sync-state set has been the master.
bool is_learner(const replication::ReplicaSet& set, const Contender& broker) {
  return broker.learner && !set.in_sync(broker.facts.broker_id);
}

// If the candidate is blocked or unfit, chooses among the brokers that have its whole log and can take up the role at
// once. An unfit one stands in only for a blocked one, and only if no other can.
void prefer_stand_in(const replication::ReplicaSet& set, std::span<const Contender> members, Succession& plan) {
  const Contender& candidate = contender_of(members, plan.candidate);
  if (!candidate.measured || !(is_blocked(candidate) || candidate.unfit)) return;
  for (const bool accepts_unfit : {false, is_blocked(candidate)}) {
    auto facts = facts_with_alive(members, [&](const Contender& one) {
      return one.heard && one.measured && !one.barred && !is_blocked(one) && (accepts_unfit || !one.unfit) &&
             position_of(one) >= position_of(candidate);
    });
    if (const auto stand_in = replication::elect(set, {facts, std::nullopt, false}).master) {
      plan.candidate = *stand_in;
      plan.facts = std::move(facts);
      return;
    }
  }
}

// A master that waits for all slaves has acknowledged nothing that they lack.
std::int64_t bytes_lost_with(const replication::ReplicaSet& set, std::span<const Contender> members,
                             const Contender& elected) {
  const auto old = set.master_id ? set.master_id : set.previous_master_id;
  if (!old || !set.member(*old) || !elected.measured || !elected.profile->settings ||
      elected.profile->settings->all_ack)
    return 0;
  const replication::BrokerFacts& master = contender_of(members, *old).facts;
  return master.epoch < elected.facts.epoch ? 0
                                            : std::max<std::int64_t>(0, master.max_offset - elected.facts.max_offset);
}

// Empty if the stopped master is gone, or has restarted with less than another replica has.
std::optional<Succession> plan_rollback(const replication::ReplicaSet& set, std::span<const Contender> members,
                                        bool patient) {
  if (!set.previous_master_id || !set.in_sync(*set.previous_master_id)) return std::nullopt;
  const Contender& stopped = contender_of(members, *set.previous_master_id);
  Succession plan{.action = Succession::Action::wait,
                  .candidate = stopped.facts.broker_id,
                  .facts = facts_with_alive(members, [&](const Contender& one) { return &one == &stopped; })};
  if (patient && (!stopped.heard || stopped.measuring)) return plan;
  if (!stopped.facts.alive || stopped.barred) return std::nullopt;
  // Without a fresh reading, a master that still takes sends can seem to be behind.
  const bool is_slave =
      !stopped.measuring && stopped.profile && stopped.profile->settings && !stopped.profile->settings->acts_as_master;
  if (is_slave && position_of(stopped) < newest_position(members)) return std::nullopt;
  const auto is_awaited = [&](const Contender& one) { return one.measuring && set.in_sync(one.facts.broker_id); };
  if (is_slave && patient && std::ranges::any_of(members, is_awaited)) return plan;
  if (is_blocked(stopped) && stopped.measuring) return plan;
  if (stopped.heard) plan.action = Succession::Action::elect;
  return plan;
}

Succession::Action action_for(const replication::ReplicaSet& set, std::span<const Contender> members,
                              const Contender& candidate, bool patient) {
  using enum Succession::Action;
  const auto can_acknowledge = [&](const Contender& one) { return one.heard && !is_learner(set, one); };
  const std::int64_t heard = std::ranges::count_if(members, can_acknowledge);
  const std::int64_t missing = std::ranges::count_if(
      members, [&](const Contender& one) { return !one.heard && set.in_sync(one.facts.broker_id); });
  // The missing brokers matter only if they can form a working master and slave, and those that are heard cannot.
  const bool may_be_learner = std::ranges::any_of(members, [&](const Contender& one) {
    return can_acknowledge(one) && one.measuring && !set.in_sync(one.facts.broker_id);
  });
  if (missing <= heard) return may_be_learner && missing == heard ? wait : elect;
  if (!candidate.profile) return candidate.probing ? wait : elect;
  const auto& settings = candidate.profile->settings;
  if (!settings || !shrinks_without_controller(candidate.profile->version)) return elect;
  if (heard >= settings->min_in_sync || missing < settings->min_in_sync) return elect;
  return patient ? wait : withhold;
}

// From RocketMQ 5.4.0 on, such a master would go on acknowledging with one slave while another is promoted.
std::optional<Succession::Action> action_for_working_master(const replication::ReplicaSet& set,
                                                            std::span<const Contender> members,
                                                            const Contender& candidate) {
  const auto receiving = std::ranges::count_if(members, [&](const Contender& one) {
    return one.facts.alive && one.receiving && set.in_sync(one.facts.broker_id);
  });
  if (!set.master_id || receiving < 2 || receiving + 1 < std::ssize(set.sync_state_set)) return std::nullopt;
  if (!candidate.profile) return candidate.probing ? std::optional(Succession::Action::wait) : std::nullopt;
  return shrinks_without_controller(candidate.profile->version) ? std::optional(Succession::Action::keep)
                                                                : std::nullopt;
}

KeptReplicas kept_after(const replication::ReplicaSet& set, std::span<const Contender> members,
                        const Contender& elected) {
  // While a broker takes sends, no reading shows what has been acknowledged.
  const auto takes_sends = [](const Contender& one) { return one.facts.alive && acts_as_master(one); };
  if (!elected.measured || !elected.profile->settings || std::ranges::any_of(members, takes_sends)) return {};
  const BrokerSettings& settings = *elected.profile->settings;
  const auto can_join = [&](const Contender& one) { return one.heard && !is_learner(set, one); };
  if (std::ranges::count_if(members, can_join) < settings.min_in_sync) return {};
  const auto old_master = set.master_id ? set.master_id : set.previous_master_id;
  if (elected.facts.broker_id == old_master) return {};  // See notice_without_members().
  std::vector<std::int64_t> complete;
  for (const Contender& one : members) {
    const std::int64_t id = one.facts.broker_id;
    const bool has_all =
        one.facts.alive ? one.measured && !one.barred && position_of(one) >= position_of(elected) : id == old_master;
    if (&one != &elected && set.in_sync(id) && has_all) complete.push_back(id);
  }
  return replicas_to_keep(elected.facts.broker_id, settings, std::move(complete), old_master);
}

Succession choose_successor(const replication::ReplicaSet& set, std::span<const Contender> members,
                            bool unclean_allowed, bool patient) {
  if (auto rollback = set.stopped_for_switch() ? plan_rollback(set, members, patient) : std::nullopt)
    return *std::move(rollback);
  const auto is_eligible = [&](const Contender& one) { return !is_learner(set, one) && !one.barred; };
  Succession plan{.facts = facts_with_alive(members, is_eligible), .unclean_allowed = unclean_allowed};
  auto result = replication::elect(set, {plan.facts, std::nullopt, unclean_allowed});
  if (!result.master) return plan;
  plan.action = Succession::Action::wait;
  plan.candidate = *result.master;
  plan.unclean_allowed = result.unclean;  // Not while an unheard member of the sync-state set may be alive.
  if (const auto action = action_for_working_master(set, members, contender_of(members, plan.candidate))) {
    plan.action = *action;
    return plan;
  }
  const auto may_be_better = [&](const Contender& one) {
    return one.measuring && (plan.unclean_allowed || set.in_sync(one.facts.broker_id));
  };
  if (patient && std::ranges::any_of(members, may_be_better)) return plan;
  if (!contender_of(members, plan.candidate).heard) {
    if (patient) return plan;
    plan.facts = facts_with_alive(members, [&](const Contender& one) { return one.heard && is_eligible(one); });
    result = replication::elect(set, {plan.facts, std::nullopt, plan.unclean_allowed});
    if (!result.master) return plan;
    plan.candidate = *result.master;
  }
  plan.action = action_for(set, members, contender_of(members, plan.candidate), patient);
  if (plan.action == Succession::Action::withhold)
    plan.facts = facts_with_alive(members, [](const Contender&) { return false; });
  return plan;
}

}  // namespace

Succession plan_succession(const replication::ReplicaSet& set, std::vector<Contender> members, bool unclean_allowed,
                           bool patient) {
  const std::optional<ShortLog> short_log = bar_short_logs(set, members, unclean_allowed);
  Succession plan = choose_successor(set, members, unclean_allowed, patient);
  plan.short_log = short_log;
  if (short_log && plan.action == Succession::Action::no_candidate)
    plan.action = patient ? Succession::Action::wait : Succession::Action::await_log;
  if (plan.action != Succession::Action::elect) {
    for (replication::BrokerFacts& facts : plan.facts) {
      if (facts.broker_id == set.master_id) facts.max_offset = offset_to_record(set, members);
    }
    return plan;
  }
  prefer_stand_in(set, members, plan);
  const Contender& elected = contender_of(members, plan.candidate);
  plan.lost_bytes = bytes_lost_with(set, members, elected);
  plan.kept = kept_after(set, members, elected);
  return plan;
}

// A master that needs a slave has acknowledged nothing if no broker has followed it.
std::optional<Succession> plan_return_of_former_master(const replication::ReplicaSet& set,
                                                       const std::vector<Contender>& members, bool patient) {
  const auto former = set.previous_master_id;
  if (!set.master_id || !former || !set.member(*former) || set.sync_state_set.size() > 1) return std::nullopt;
  for (const replication::Candidate& then : set.candidates) {
    if (then.facts.broker_id == set.master_id || !set.member(then.facts.broker_id)) continue;
    const Contender& one = contender_of(members, then.facts.broker_id);
    if (!then.facts.alive && !one.facts.alive) continue;
    if (patient && one.measuring) return Succession{.action = Succession::Action::wait};
    if (!one.measured || one.facts.epoch >= set.master_epoch) return std::nullopt;
  }
  const auto& profile = contender_of(members, *former).profile;
  if (!profile || !profile->settings || !profile->settings->all_ack || profile->settings->min_in_sync < 2)
    return std::nullopt;
  replication::ReplicaSet with_former = set;
  with_former.sync_state_set = {std::min(*former, *set.master_id), std::max(*former, *set.master_id)};
  Succession plan = plan_succession(with_former, members, false, patient);
  plan.readmits_candidate = true;
  return plan.action == Succession::Action::elect && !plan.short_log ? std::optional(plan) : std::nullopt;
}

}  // namespace gantry::controller
