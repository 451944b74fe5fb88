#include "controller/elections/catch_up.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "replication/limits.h"
#include "replication/state.h"

namespace gantry::controller {

namespace {

// A broker may have been told of later epochs than the one that its data has.
constexpr std::int64_t kMasterEpochMargin = 100;
constexpr std::int64_t kSyncStateEpochMargin = 1'000;
constexpr std::int64_t kSyncStateEpochOriginS = 1'700'000'000;  // November 2023.

// The evidence that a broker is the running master, from the weakest to the strongest.
enum class Mastership : std::uint8_t {
  none,
  possible,  // Its role cannot be read.
  recorded,  // Its role cannot be read, but the state has its election for the epoch that it is at.
  observed,
};

Mastership mastership_of(const replication::ReplicaSet& set, const Contender& broker, LogPosition earlier) {
  if (position_of(broker) < earlier) return Mastership::none;
  if (broker.profile && broker.profile->settings)
    return acts_as_master(broker) ? Mastership::observed : Mastership::none;
  const bool recorded = std::ranges::any_of(set.elections, [&](const replication::ElectionRecord& election) {
    return election.master_epoch == broker.facts.epoch && election.new_master == broker.facts.broker_id;
  });
  return recorded ? Mastership::recorded : Mastership::possible;
}

// A master that stays keeps its connections, and it waits for every slave that has caught up with it.
KeptReplicas with_followers(const Contender& master, std::span<const Contender> brokers, LogPosition earlier) {
  std::vector<std::int64_t> followers;
  for (const Contender& one : brokers) {
    if (&one != &master && one.measured && !one.learner && position_of(one) >= earlier)
      followers.push_back(one.facts.broker_id);
  }
  return replicas_to_keep(master.facts.broker_id, *master.profile->settings, std::move(followers), std::nullopt);
}

}  // namespace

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

std::optional<KeptReplicas> plan_catch_up(const replication::ReplicaSet& set, std::span<const Contender> brokers,
                                          LogPosition earlier) {
  const auto rank = [&](const Contender& broker) {
    return std::tuple(broker.facts.epoch, mastership_of(set, broker, earlier), broker.facts.max_offset);
  };
  const Contender* best = nullptr;
  for (const Contender& broker : brokers) {
    if ((!broker.learner || acts_as_master(broker)) && (best == nullptr || rank(broker) > rank(*best))) best = &broker;
  }
  if (best == nullptr) return std::nullopt;
  const Mastership mastership = mastership_of(set, *best, earlier);
  if (mastership == Mastership::observed) return with_followers(*best, brokers, earlier);
  const bool log_grows = newest_position(brokers) > earlier;
  if (log_grows && mastership != Mastership::recorded) return std::nullopt;
  return KeptReplicas{best->facts.broker_id};
}

std::int32_t sync_state_epoch_after_restore(std::int32_t stored, std::int64_t wall_ms) {
  const std::int64_t wanted = std::max(stored + kSyncStateEpochMargin, wall_ms / 1'000 - kSyncStateEpochOriginS);
  return std::max(stored, static_cast<std::int32_t>(std::min<std::int64_t>(wanted, replication::kImportedEpochMax)));
}

Result<std::vector<replication::Command>> catch_up_commands(const replication::ReplicaSet& set,
                                                            std::span<const Contender> brokers,
                                                            const KeptReplicas& kept, std::int64_t wall_ms) {
  std::int64_t epoch = set.master_epoch;
  replication::ImportReplicaSet again{
      .cluster_name = set.cluster_name,
      .broker_name = set.broker_name,
      .next_broker_id = set.next_broker_id,
      .sync_state_set_epoch = sync_state_epoch_after_restore(set.sync_state_set_epoch, wall_ms),
      .sync_state_set = {kept.master},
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
  replication::State imported;
  if (const auto tried = imported.apply(again); tried.outcome.verdict != replication::Verdict::success)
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
  if (!kept.slaves.empty()) commands.emplace_back(command_to_keep(*imported.find(set.broker_name), kept));
  return commands;
}

}  // namespace gantry::controller
