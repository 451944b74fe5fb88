#include "scaling/delay/evidence/member_tracker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/words.h"

namespace gantry::scaling {
namespace {

constexpr int64_t kMembersKeptMs = 150'000;
constexpr int64_t kHostsDifferMaxMs = 180'000;
constexpr int64_t kAssumedJoinMs = 60'000;
constexpr int64_t kWarnAfterMs = 300'000;  // longer than a member lingers, or a pod usually takes to start

int32_t divide_up(int32_t count, int32_t by) { return (count + by - 1) / by; }

}  // namespace

// The last known count bridges a failed query.
std::optional<int32_t> MemberTracker::members_of(const FlowSample& sample) {
  if (sample.members || sample.at_ms - members_seen_ms_ > kMembersKeptMs) members_ = sample.members;
  if (sample.members) members_seen_ms_ = sample.at_ms;
  return members_;
}

// Several addresses with the same number of members each are taken for pods. Pods that share their node's address can
// look the same for a while, so one lasting exception ends this assumption for good.
int32_t MemberTracker::members_per_host(const FlowSample& sample) {
  if (consumers_per_replica_ > 1 || sample.workload) return 1;
  const int32_t hosts = sample.hosts.value_or(0), members = sample.members.value_or(0);
  if (!members_per_host_ && hosts > 1 && members % hosts == 0) members_per_host_ = members / hosts;
  if (!members_per_host_ || members == hosts * *members_per_host_) hosts_agreed_ms_ = sample.at_ms;
  if (sample.at_ms - hosts_agreed_ms_ > kHostsDifferMaxMs) members_per_host_ = 1;
  return std::max(1, members_per_host_.value_or(1));
}

std::string MemberTracker::warning_for(const FlowSample& sample, std::optional<int32_t> members) {
  const int32_t ready = sample.workload ? sample.workload->ready.value_or(sample.workload->desired) : 0;
  if (!workload_agreed_ms_ || !sample.workload || !members || divide_up(*members, consumers_per_replica_) == ready)
    workload_agreed_ms_ = sample.at_ms;
  if (sample.at_ms - *workload_agreed_ms_ < kWarnAfterMs) return {};
  const char* advice = *members > ready * consumers_per_replica_
                           ? "set consumersPerReplica, or check for members outside this workload"
                           : "check that every replica joins the group, and that consumersPerReplica is right";
  return fmt::format("the group has {}, but the workload has {}: {}", plural(*members, "member"),
                     plural(ready, "ready replica"), advice);
}

// A scale-in removes the newest pods, so only a release or a restart leaves none of the earlier members.
bool MemberTracker::has_new_pods(const FlowSample& sample) {
  if (!sample.incomplete.empty()) return false;
  // A start from zero is no release.
  if (sample.members == 0 && (!sample.workload || sample.workload->desired == 0)) earlier_members_.clear();
  const auto is_earlier = [this](uint64_t hash) { return std::ranges::binary_search(earlier_members_, hash); };
  if (sample.member_hashes.empty() || std::ranges::any_of(sample.member_hashes, is_earlier)) return false;
  const bool had_members = !earlier_members_.empty();
  earlier_members_ = sample.member_hashes;
  std::ranges::sort(earlier_members_);
  return had_members;
}

// Without the workload's size, members that have only just joined exceed `current` too.
bool MemberTracker::has_departed(const FlowSample& sample, int32_t listed, int32_t current) {
  // A surplus that is there when the workload's size first becomes known has not begun just now.
  if (sample.awaits_workload) return false;
  const bool has_surplus = sample.workload ? listed > sample.workload->desired
                                           : last_ && current > 0 && std::min(listed, last_->listed) > current;
  if (!has_surplus) no_surplus_ms_ = sample.at_ms;
  return has_surplus && no_surplus_ms_ && sample.at_ms - *no_surplus_ms_ <= kWarnAfterMs;
}

GroupSize MemberTracker::update(const FlowSample& sample, int32_t current) {
  GroupSize size;
  std::optional<int32_t> members = members_of(sample);
  size.warning = warning_for(sample, members);
  if (const int32_t per_host = members_per_host(sample); members && per_host > 1) {
    members = divide_up(*members, per_host);
    size.warning =
        fmt::format("each address has {} members, which count as one replica: set consumersPerReplica", per_host);
  }
  if (members) {
    size.replicas = size.listed = size.joined = divide_up(*members, consumers_per_replica_);
    size.workers = std::max(0, *members - sample.idle_members);
  }
  if (const auto& workload = sample.workload) {
    // A pod can consume before it is ready, so its readiness counts only where the members are unknown.
    const int32_t running = members ? workload->desired : workload->ready.value_or(workload->desired);
    size.replicas = workload->desired;
    size.joined = members ? std::min(size.joined, running) : running;
    size.workers =
        members ? std::min(size.workers, running * consumers_per_replica_) : running * consumers_per_replica_;
  }
  size.was_incomplete = is_incomplete_ || !sample.incomplete.empty();
  is_incomplete_ = !sample.incomplete.empty();
  // An eager rebalance ends at some time between two readings, and stops the members until then.
  const bool is_stopped = sample.is_rebalancing && sample.cooperative_poll_records == 0;
  const bool was_rebalancing = std::exchange(is_rebalancing_, is_stopped) || sample.is_rebalancing;
  const bool is_same = last_ && !size.was_incomplete && !was_rebalancing && last_->workers == size.workers &&
                       last_->joined == size.joined && counted_ == members;
  // Without the members, only time shows that new replicas have joined.
  size.changed_ms = is_same ? last_->changed_ms : sample.at_ms + (members || !last_ ? 0 : kAssumedJoinMs);
  size.is_replacing = sample.workload && last_ && size.listed > std::max(last_->listed, sample.workload->desired);
  size.has_new_pods = has_new_pods(sample);
  size.has_departed = has_departed(sample, size.listed, current);
  counted_ = members;
  last_ = GroupSize{size.replicas, size.listed, size.joined, size.workers, size.changed_ms};
  return size;
}

}  // namespace gantry::scaling
