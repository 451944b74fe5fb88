#include "pull_via_pop/mode_follower.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace gantry::pull_via_pop {

using queueing::GroupMode;
using queueing::SwitchPhase;

void ModeFollower::on_record(queueing::ModeRecord record, std::int64_t now_ms, std::int64_t unix_ms) {
  if (record.encode() < record_.encode()) return;
  const bool must_release = has_pulled_ && !has_released(now_ms);
  const bool was_releasing = phase() == SwitchPhase::releasing;
  if (std::exchange(record_, record) != record) {
    changed_ms_ = now_ms;
    is_undone_ = false;
  }
  // Only a reading can end the lease, because a proxy that reads nothing may have missed the end of the switch.
  if (now_ms - changed_ms_ >= queueing::kSwitchLeaseMs || (!has_pulled_ && unix_ms - record.written_ms >= kAbandonedMs))
    is_undone_ = true;
  if (!was_releasing && phase() == SwitchPhase::releasing) active_ms_ = now_ms;
  if (record.mode == GroupMode::unset) return;
  const bool is_pop = record.mode == GroupMode::pop;
  if (std::exchange(is_pop_, is_pop) != is_pop && must_release) evict(now_ms);
}

void ModeFollower::evict(std::int64_t now_ms) {
  if (!evicted_ms_) evicted_ms_ = active_ms_ = now_ms;
}

bool ModeFollower::advance(std::int64_t now_ms) {
  if (held_ms_ && now_ms - *held_ms_ >= queueing::kSwitchLeaseMs) held_ms_.reset();
  if (!evicted_ms_) return true;
  const bool is_released = has_released(now_ms);
  if (!is_released && now_ms - *evicted_ms_ < kEvictionMaxMs) return true;
  evicted_ms_.reset();
  return is_released;
}

SwitchPhase ModeFollower::phase() const {
  if (evicted_ms_) return SwitchPhase::releasing;
  return held_ms_ && group_phase() == SwitchPhase::serving ? SwitchPhase::draining : group_phase();
}

void KeptQueues::on_real_offset(const std::string& queue) {
  if (queues_.size() < kQueuesMax) queues_.insert(queue);
  evictions_ = 0;
}

bool KeptQueues::take_eviction() {
  if (evictions_ >= kEvictionsMax) {
    queues_.clear();
    return false;
  }
  ++evictions_;
  return true;
}

void Deliveries::on_pull(const std::string& queue, std::int64_t offset, std::optional<std::int64_t> commit,
                         std::int64_t now_ms) {
  if (queues_.size() >= kQueuesMax && !queues_.contains(queue)) return;
  const auto [entry, is_new] = queues_.try_emplace(queue);
  // It may hold messages from an earlier connection. A push consumer's commit reaches its pull offset when it has none.
  if (is_new && commit) entry->second.delivered = offset;
  entry->second.delivered = std::min(entry->second.delivered, offset);  // It has gone back, or missed a response.
  entry->second.active_ms = now_ms;
}

void Deliveries::on_delivery(const std::string& queue, std::int64_t end) {
  if (const auto found = queues_.find(queue); found != queues_.end()) found->second.delivered = end;
}

bool Deliveries::on_commit(const std::string& queue, std::int64_t offset, std::int64_t now_ms) {
  const auto found = queues_.find(queue);
  if (found == queues_.end()) return false;
  found->second.active_ms = now_ms;
  return std::exchange(found->second.committed, offset) != offset;
}

void Deliveries::on_commit_failed(const std::string& queue) {
  if (const auto found = queues_.find(queue); found != queues_.end()) found->second.committed = -1;
}

std::int64_t Deliveries::uncommitted(std::int64_t now_ms) const {
  constexpr std::int64_t kCountMax = std::int64_t{1}
                                     << 48;  // Clients choose the offsets, and the sum must not overflow.
  std::int64_t sum = 0;
  for (const Queue& queue : queues_ | std::views::values) {
    if (queue.committed >= queue.delivered || now_ms - queue.active_ms >= kAssignedMs) continue;
    sum += std::clamp<std::int64_t>(queue.delivered - std::max<std::int64_t>(queue.committed, 0), 1, kCountMax);
  }
  return sum;
}

}  // namespace gantry::pull_via_pop
