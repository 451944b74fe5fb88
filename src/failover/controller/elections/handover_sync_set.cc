// The part of Handovers that keeps a new master's sync-state set large enough to write, until its slaves have connected.
// kept_replicas.h gives the reasons.
#include <algorithm>
#include <set>
#include <utility>

#include "controller/elections/broker_requests.h"
#include "controller/elections/handover_state.h"
#include "wire/codes.h"

namespace gantry::controller {

using replication::ReplicaSet;

namespace {

constexpr MonotonicMs kStatusTimeoutMs = 2'500;  // A master waits 3 s for the response that depends on it.
constexpr MonotonicMs kQueuedCopiesMs = 500;

}  // namespace

// If the master cannot be asked, its requests to drop slaves are granted, and the sync-state set tells who follows.
void Handovers::check_connections(Handover& handover, const ReplicaSet& set) {
  if (std::exchange(handover.checking_connections, true)) return;
  ask(handover, std::string(set.master_address()), wire::make_request(wire::request_code::kGetBrokerHaStatus),
      kStatusTimeoutMs,
      [members = std::ssize(set.sync_state_set), master = *set.master_id](Handover& same,
                                                                          const Result<wire::Command>& response) {
        same.checking_connections = false;
        const auto status = replication_status_of(response);
        const Handover::Broker& broker = same.brokers[master];
        const bool cannot_tell =
            response ? broker.notified || broker.refuses : response.error().code == Errc::unavailable;
        same.members_connected |= status ? status->connected >= std::max(members, status->awaited) : cannot_tell;
      });
}

bool Handovers::drops_kept_slaves(const replication::AlterSyncStateSet& change) const {
  const auto found = handovers_.find(change.broker_name);
  if (found == handovers_.end() || found->second->members_connected) return false;
  const ReplicaSet* set = replica_.state().find(change.broker_name);
  if (!set || set->master_id != change.master_id || set->master_epoch != change.master_epoch) return false;
  const std::int64_t minimum = found->second->min_in_sync();
  return std::ssize(change.sync_state_set) < minimum && able_to_join(*set) >= minimum;
}

std::optional<replication::AlterSyncStateSet> Handovers::complete_first_report(
    const replication::AlterSyncStateSet& change) {
  const auto found = handovers_.find(change.broker_name);
  if (found == handovers_.end() || found->second->first_report_epoch != change.sync_state_set_epoch)
    return std::nullopt;
  const std::vector<std::int64_t>& kept = found->second->kept;
  std::set<std::int64_t> members(change.sync_state_set.begin(), change.sync_state_set.end());
  members.insert(change.master_id);
  if (members.size() == 1) members.insert(kept.begin(), kept.end());
  replication::AlterSyncStateSet complete = change;
  complete.sync_state_set.assign(members.begin(), members.end());
  ++complete.sync_state_set_epoch;
  complete.facts = replica_.facts(change.broker_name);
  for (auto& facts : complete.facts) facts.alive |= std::ranges::count(kept, facts.broker_id) > 0;
  return complete;
}

std::optional<replication::AlterSyncStateSet> Handovers::replace_placeholder(replication::AlterSyncStateSet& change) {
  const auto found = handovers_.find(change.broker_name);
  const ReplicaSet* set = found == handovers_.end() ? nullptr : replica_.state().find(change.broker_name);
  if (!set || change.sync_state_set.size() <= set->sync_state_set.size()) return std::nullopt;
  Handover& handover = *found->second;
  // A new leader finds the old master in the set also if it has simply joined again.
  const bool may_have_kept = handover.first_report_epoch || handover.progress.min_in_sync >= 2;
  if (may_have_kept && !handover.placeholder_replaced_at && handover.placeholder(*set) &&
      std::ssize(change.sync_state_set) > handover.min_in_sync())
    handover.placeholder_replaced_at = handover.placeholder_dropped_at = replica_.now();
  if (!handover.placeholder_replaced_at || !set->previous_master_id) return std::nullopt;

  // The master has queued that request several times, and sends each copy with its newest epoch. So the old master is
  // left out until it is seen to follow, and those copies are through.
  const std::int64_t old = *set->previous_master_id;
  const bool follows = replication::facts_of(replica_.facts(set->broker_name), old).epoch >= set->master_epoch ||
                       replica_.now() - *handover.placeholder_replaced_at >= kEagerForMs;
  if (follows && replica_.now() - handover.placeholder_dropped_at >= kQueuedCopiesMs) return std::nullopt;
  std::erase(change.sync_state_set, old);
  const bool unchanged = std::ranges::is_permutation(change.sync_state_set, set->sync_state_set);
  if (follows && unchanged) return std::nullopt;  // It is refused, and the master repeats it.
  handover.placeholder_dropped_at = replica_.now();
  if (!unchanged || change.sync_state_set_epoch != set->sync_state_set_epoch ||
      set->sync_state_set_epoch == replication::kEpochMax)
    return std::nullopt;

  // A master waits for a proposed broker until it gets a new epoch, and only a change of the set makes one.
  replication::AlterSyncStateSet detour = change;
  detour.sync_state_set = {change.master_id};
  ++change.sync_state_set_epoch;
  return detour;
}

std::int64_t Handovers::able_to_join(const ReplicaSet& set) const {
  return std::ranges::count_if(set.members, [&](const replication::Member& member) {
    return alive(set, member.broker_id) && !replica_.is_learner(set, member.broker_id);
  });
}

void Handovers::check_master_waits(std::string_view broker_name, std::function<void(bool waits)> done) {
  const ReplicaSet& set = *replica_.state().find(broker_name);
  call_(std::string(set.master_address()), wire::make_request(wire::request_code::kGetBrokerHaStatus), kStatusTimeoutMs,
        [members = std::ssize(set.sync_state_set), done = std::move(done)](const Result<wire::Command>& response) {
          const auto status = replication_status_of(response);
          done(status && status->awaited >= members);
        });
}

}  // namespace gantry::controller
