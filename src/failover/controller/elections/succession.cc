#include "controller/elections/succession.h"

#include <algorithm>
#include <tuple>

#include "replication/election.h"
#include "replication/limits.h"
#include "replication/state.h"

namespace gantry::controller {

namespace {

// A broker may have been told of later epochs than the one that its data has.
constexpr std::int64_t kMasterEpochMargin = 100;
constexpr std::int64_t kSyncStateEpochMargin = 1'000;
constexpr std::int64_t kSyncStateEpochOriginS = 1'700'000'000;  // November 2023.

LogPosition position_of(const Contender& broker) { return {broker.facts.epoch, broker.facts.max_offset}; }

bool acts_as_master(const Contender& broker) {
  return broker.profile && broker.profile->settings && broker.profile->settings->acts_as_master;
}

bool is_blocked(const Contender& broker) {
  return broker.profile && broker.profile->settings && broker.profile->settings->blocked;
}

std::vector<replication::BrokerFacts> facts_with_alive(std::span<const Contender> brokers,
                                                       const auto& counts_as_alive) {
  std::vector<replication::BrokerFacts> facts;
  facts.reserve(brokers.size());
  for (const Contender& broker : brokers) {
    facts.push_back(broker.facts);
    facts.back().alive = broker.facts.alive && counts_as_alive(broker);
  }
  return facts;
}

const Contender& contender_of(std::span<const Contender> brokers, std::int64_t id) {
  return *std::ranges::find(brokers, id, [](const Contender& broker) { return broker.facts.broker_id; });
}

// A learner that is in the sync-state set has been the master.
bool is_learner(const replication::ReplicaSet& set, const Contender& broker) {
  return broker.learner && !set.in_sync(broker.facts.broker_id);
}

// A broker that can take up the role at once with all that the blocked candidate has, or else the candidate.
const Contender& stand_in_for(const replication::ReplicaSet& set, std::span<const Contender> members,
                              std::int64_t candidate_id) {
  const Contender& candidate = contender_of(members, candidate_id);
  if (!is_blocked(candidate) || !candidate.measured) return candidate;
  const auto found = std::ranges::find_if(members, [&](const Contender& one) {
    return one.heard && one.measured && !is_blocked(one) && set.in_sync(one.facts.broker_id) &&
           position_of(one) >= position_of(candidate);
  });
  return found == members.end() ? candidate : *found;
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
  if (!stopped.facts.alive) return std::nullopt;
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
  std::vector<std::int64_t> complete;
  for (const Contender& one : members) {
    const std::int64_t id = one.facts.broker_id;
    const bool has_all = one.facts.alive ? one.measured && position_of(one) >= position_of(elected) : id == old_master;
    if (&one != &elected && set.in_sync(id) && has_all) complete.push_back(id);
  }
  return replicas_to_keep(elected.facts.broker_id, settings, std::move(complete), old_master);
}

Succession choose_successor(const replication::ReplicaSet& set, std::span<const Contender> members,
                            bool unclean_allowed, bool patient) {
  if (auto rollback = set.stopped_for_switch() ? plan_rollback(set, members, patient) : std::nullopt)
    return *std::move(rollback);
  Succession plan{.facts = facts_with_alive(members, [&](const Contender& one) { return !is_learner(set, one); }),
                  .unclean_allowed = unclean_allowed};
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
    plan.facts = facts_with_alive(members, [&](const Contender& one) { return one.heard && !is_learner(set, one); });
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

Succession plan_succession(const replication::ReplicaSet& set, std::span<const Contender> members, bool unclean_allowed,
                           bool patient) {
  Succession plan = choose_successor(set, members, unclean_allowed, patient);
  if (plan.action != Succession::Action::elect) return plan;
  const Contender& elected = stand_in_for(set, members, plan.candidate);
  if (std::exchange(plan.candidate, elected.facts.broker_id) != elected.facts.broker_id)
    plan.facts = facts_with_alive(members, [&](const Contender& one) { return &one == &elected; });
  plan.kept = kept_after(set, members, elected);
  return plan;
}

StateAge age_of(const replication::ReplicaSet& set, std::span<const replication::BrokerFacts> facts) {
  StateAge age = StateAge::current;
  if (set.sync_state_set.empty()) return age;  // Its first election comes first.
  if (set.unconfirmed()) return StateAge::old;
  for (const auto& broker : facts) {
    if (!broker.alive || broker.epoch <= set.master_epoch) continue;
    if (set.in_sync(broker.broker_id)) return StateAge::old;
    age = StateAge::doubtful;
  }
  return age;
}

LogPosition newest_position(std::span<const Contender> brokers) {
  LogPosition newest{-1, -1};
  for (const Contender& broker : brokers) {
    if (broker.facts.alive) newest = std::max(newest, position_of(broker));
  }
  return newest;
}

std::optional<std::int64_t> newest_broker(std::span<const Contender> brokers, LogPosition earlier) {
  const auto rank = [&](const Contender& broker) {
    return std::tuple(broker.facts.epoch, acts_as_master(broker) && position_of(broker) >= earlier,
                      broker.facts.max_offset);
  };
  const Contender* best = nullptr;
  for (const Contender& broker : brokers) {
    if (broker.heard && (!broker.learner || acts_as_master(broker)) && (best == nullptr || rank(broker) > rank(*best)))
      best = &broker;
  }
  return best ? std::optional(best->facts.broker_id) : std::nullopt;
}

std::int32_t sync_state_epoch_after_restore(std::int32_t stored, std::int64_t wall_ms) {
  const std::int64_t wanted = std::max(stored + kSyncStateEpochMargin, wall_ms / 1'000 - kSyncStateEpochOriginS);
  return std::max(stored, static_cast<std::int32_t>(std::min<std::int64_t>(wanted, replication::kImportedEpochMax)));
}

Result<std::vector<replication::Command>> catch_up_commands(const replication::ReplicaSet& set,
                                                            std::span<const Contender> brokers, std::int64_t master,
                                                            std::int64_t wall_ms) {
  std::int64_t epoch = set.master_epoch;
  replication::ImportReplicaSet again{
      .cluster_name = set.cluster_name,
      .broker_name = set.broker_name,
      .next_broker_id = set.next_broker_id,
      .sync_state_set_epoch = sync_state_epoch_after_restore(set.sync_state_set_epoch, wall_ms),
      .sync_state_set = {master},
      .members = set.members,
      .proposed_at_ms = wall_ms};
  for (const Contender& broker : brokers) {
    epoch = std::max<std::int64_t>(epoch, broker.facts.epoch);
    const std::int64_t id = broker.facts.broker_id;
    if (set.member(id) || !broker.facts.alive || id >= replication::kBrokerIdMax) continue;
    again.members.push_back({id, broker.address, {}});
    again.next_broker_id = std::max(again.next_broker_id, id + 1);
  }
  again.master_epoch =
      static_cast<std::int32_t>(std::min<std::int64_t>(epoch + kMasterEpochMargin, replication::kEpochMax));
  // The set is removed before it is imported again, so the import must not fail.
  if (const auto tried = replication::State().apply(again); tried.outcome.verdict != replication::Verdict::success)
    return std::unexpected(Error{Errc::invalid_argument, tried.outcome.remark});

  std::vector<replication::Command> commands;
  commands.emplace_back(replication::CleanBrokerData{.cluster_name = set.cluster_name,
                                                     .broker_name = set.broker_name,
                                                     .clean_living_broker = true,
                                                     .proposed_at_ms = wall_ms});
  commands.emplace_back(std::move(again));
  commands.emplace_back(
      replication::ElectMaster{.broker_name = set.broker_name,
                               .reason = replication::ElectionReason::member_returned,
                               .facts = facts_with_alive(brokers, [](const Contender&) { return true; }),
                               .proposed_at_ms = wall_ms});
  return commands;
}

}  // namespace gantry::controller
