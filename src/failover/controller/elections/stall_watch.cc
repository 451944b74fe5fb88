#include "controller/elections/stall_watch.h"

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>

#include "controller/elections/broker_requests.h"
#include "controller/metadata/log_progress.h"
#include "wire/codes.h"

namespace gantry::controller {

using replication::ReplicaSet;

namespace {

constexpr MonotonicMs kStallPassMs = 1'000;  // With more than 2,500 sets, a pass takes longer.
constexpr std::size_t kStallSetsPerTick = 50;
constexpr MonotonicMs kStallRequestMs = 3'000;
constexpr MonotonicMs kStallRetryMs = 5'000;

}  // namespace

void StallWatch::tick(Remedies remedies) {
  remedies_ = remedies;
  // While heartbeats are read late, the offsets in them show nothing.
  if (!replica_.judges() || !replica_.settled()) return watched_.clear();
  const auto& sets = replica_.state().sets();
  auto next = sets.upper_bound(last_set_);
  if (next == sets.end()) {
    if (replica_.now() - pass_began_ < kStallPassMs) return;
    pass_began_ = replica_.now();
    next = sets.begin();
    std::erase_if(watched_, [&](const auto& entry) { return replica_.state().find(entry.first) == nullptr; });
  }
  for (std::size_t visited = 0; visited < kStallSetsPerTick && next != sets.end(); ++visited, ++next) {
    last_set_ = next->first;
    visit(next->second);
  }
}

void StallWatch::visit(const ReplicaSet& set) {
  const MonotonicMs now = replica_.now();
  const Liveness& liveness = replica_.liveness();
  const std::int64_t master = set.master_id.value_or(0);
  const std::int64_t confirm_offset = liveness.confirm_offsets(set, master).latest;
  const std::int64_t log_end = replication::facts_of(liveness.facts(set, now), master).max_offset;
  const auto handover = handovers_.progress(set.broker_name);
  const bool awaits_slaves = handover && handover->step != Handovers::Step::replicate;
  if (confirm_offset < 0 || confirm_offset >= log_end || awaits_slaves ||
      !liveness.heard_lately(set.cluster_name, set.broker_name, master, now)) {
    watched_.erase(set.broker_name);
    return;
  }
  Watched& watched = watched_[set.broker_name];
  if (watched.master_epoch != set.master_epoch || watched.confirm_offset != confirm_offset)
    watched = {.master_epoch = set.master_epoch, .confirm_offset = confirm_offset, .log_end = log_end, .since = now};
  // The master must have had the time to adopt the latest set.
  if (std::exchange(watched.sync_state_set_epoch, set.sync_state_set_epoch) != set.sync_state_set_epoch)
    watched.remedy_at = now + kStallMs;
  if (now < watched.remedy_at) return;
  watched.remedy_at = now + kStallRetryMs;
  call_(std::string(set.master_address()), wire::make_request(wire::request_code::kGetBrokerConfig), kStallRequestMs,
        [this, name = set.broker_name, epoch = set.sync_state_set_epoch](const Result<wire::Command>& response) {
          const ReplicaSet* same = replica_.state().find(name);
          if (same && same->sync_state_set_epoch == epoch) remedy(*same, settings_in(response));
        });
}

std::optional<StallWatch::Stall> StallWatch::stall(const ReplicaSet& set) const {
  const auto found = watched_.find(set.broker_name);
  if (found == watched_.end() || !set.master_id) return std::nullopt;
  const Watched& watched = found->second;
  const MonotonicMs now = replica_.now();
  const Liveness& liveness = replica_.liveness();
  if (watched.master_epoch != set.master_epoch || now - watched.since < kStallMs ||
      liveness.confirm_offsets(set, *set.master_id).latest != watched.confirm_offset)
    return std::nullopt;
  Stall stall{watched.confirm_offset};
  for (const replication::BrokerFacts& broker : liveness.facts(set, now)) {
    const std::int64_t id = broker.broker_id;
    const bool follows =
        broker.max_offset >= watched.log_end && liveness.heard_lately(set.cluster_name, set.broker_name, id, now);
    if (id != set.master_id && set.in_sync(id) && !follows) stall.stuck_slaves.push_back(id);
  }
  return stall;
}

void StallWatch::remedy(const ReplicaSet& set, const std::optional<BrokerSettings>& master) {
  const auto found = stall(set);
  if (!found) return;
  if (!found->stuck_slaves.empty())
    return remove_slaves(set, found->stuck_slaves, master ? master->min_in_sync : recommended_settings().min_in_sync);
  // A switch from a master that cannot be read is not checked, so only an operator may make it.
  if (!remedies_.switches || !master || !master->acts_as_master) return;
  call_(std::string(set.master_address()), wire::make_request(wire::request_code::kGetBrokerHaStatus), kStallRequestMs,
        [this, name = set.broker_name](const Result<wire::Command>& response) {
          const ReplicaSet* same = replica_.state().find(name);
          if (same && stall(*same) && has_stale_connection(*same, response)) switch_master(*same);
        });
}

// The master's heartbeat can be a second older than that of a slave which has just caught up, so only the master's
// present state is evidence. Under load its confirm offset always trails its log, but not the end of kStallMs ago.
bool StallWatch::has_stale_connection(const ReplicaSet& set, const Result<wire::Command>& ha_status) const {
  const auto status = replication_status_of(ha_status);
  const auto log = log_progress_of(ha_status);
  if (!status || !log) return false;
  if (status->awaited != std::ssize(set.sync_state_set)) return false;  // It has yet to poll.
  return log->confirmed < watched_.at(set.broker_name).log_end;
}

// A master below its minimum acknowledges its pending sends alone, and drops the retries that fall due.
void StallWatch::remove_slaves(const ReplicaSet& set, const std::vector<std::int64_t>& stuck, std::int64_t minimum) {
  std::vector<std::int64_t> staying = set.sync_state_set;
  for (const std::int64_t id : stuck) std::erase(staying, id);
  if (!remedies_.removes_slaves || std::ssize(staying) < minimum) return;
  replica_.write(command_to_alter(set, std::move(staying)),
                 [name = set.broker_name, stuck](const Result<replication::Applied>& applied) {
                   if (!applied || !applied->outcome.changed) return;
                   spdlog::warn(
                       "controller: removed broker {} from the sync-state set of {}, because sends had waited "
                       "for it for {} s",
                       fmt::join(stuck, " and "), name, kStallMs / 1'000);
                 });
}

void StallWatch::switch_master(const ReplicaSet& set) {
  std::vector<replication::BrokerFacts> slaves = replica_.facts(set.broker_name);
  std::erase_if(slaves, [&](const auto& one) {
    return !one.alive || !set.in_sync(one.broker_id) || one.broker_id == set.master_id;
  });
  if (slaves.empty() || switches_.in_progress(set.broker_name)) return;
  std::ranges::stable_sort(slaves, {}, &replication::BrokerFacts::priority);
  Watched& watched = watched_.at(set.broker_name);
  std::ranges::rotate(slaves, slaves.begin() + static_cast<std::ptrdiff_t>(watched.switches++ % slaves.size()));
  watched.remedy_at = replica_.now() + kSwitchPauseMs;
  PlannedSwitches::Request request{.broker_name = set.broker_name, .successor = slaves.front().broker_id};
  for (const auto& other : std::span(slaves).subspan(1)) request.alternatives.push_back(other.broker_id);
  spdlog::warn(
      "controller: the master of {} confirms no new message although its slaves have them; switching to "
      "broker {} to close its stale replication connections",
      set.broker_name, request.successor);
  switches_.begin(std::move(request), [this, name = set.broker_name](const Result<PlannedSwitches::Switched>& done) {
    if (done && !done->losses.empty())
      spdlog::warn("controller: {} keeps its master, because {}", name, done->outcome.remark);
    const ReplicaSet* switched = replica_.state().find(name);
    if (done && done->outcome.changed && switched && on_switched) on_switched(*switched);
  });
}

}  // namespace gantry::controller
