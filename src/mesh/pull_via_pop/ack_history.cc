#include "pull_via_pop/ack_history.h"

#include <algorithm>

namespace gantry::pull_via_pop {
namespace {

constexpr std::int64_t kExpiryIntervalMs = 1'000;
constexpr std::int64_t kReorderingMs = 1'000;  // The POP responses of different consumers can overtake each other.

}  // namespace

void AckHistory::add(const Receipt& receipt, std::int64_t now_ms) {
  expire(now_ms);
  const wire::PopReceipt& handle = receipt.handle;
  if (now_ms < recovery_until_ms_ && receipt.identity != 0 && pop_time_ms_by_identity_.size() < kEntriesMax)
    pop_time_ms_by_identity_[receipt.identity] = handle.pop_time_ms;
  Queue* queue = find(handle.queue_id, receipt.topic, handle.broker_name);
  if (size_ >= kEntriesMax) {
    if (queue == nullptr || queue->entries.empty()) return;
    queue->entries.pop_front();
    --size_;
  }
  if (queue == nullptr) queue = &queues_[Key(handle.queue_id, receipt.topic, handle.broker_name)];
  std::deque<Entry>& entries = queue->entries;
  const Entry entry{*handle.queue_offset, receipt.fingerprint, now_ms};
  const bool is_last = entries.empty() || entries.back().offset < entry.offset;
  const auto position = is_last ? entries.end() : std::ranges::lower_bound(entries, entry.offset, {}, &Entry::offset);
  if (!is_last && position->offset == entry.offset) {
    *position = entry;
  } else {
    entries.insert(position, entry);
    ++size_;
  }
}

void AckHistory::on_unavailable(std::string_view broker, std::int64_t now_ms) {
  expire(now_ms);
  recovery_until_ms_ = now_ms + kRecoveryMs;
  if (pop_time_ms_by_identity_.size() >= kEntriesMax) pop_time_ms_by_identity_.clear();
  for (auto& [key, queue] : queues_) {
    if (std::get<2>(key) != broker) continue;
    if (now_ms >= queue.replay_until_ms) queue.has_replayed = false;
    queue.replay_until_ms = now_ms + kReplayMs;
  }
}

bool AckHistory::is_replayed(const Receipt& receipt, std::int64_t now_ms) {
  if (is_redelivery_of_acknowledged(receipt)) return true;
  Queue* queue = find(receipt.handle.queue_id, receipt.topic, receipt.handle.broker_name);
  if (queue == nullptr || now_ms >= queue->replay_until_ms) return false;
  const std::int64_t offset = *receipt.handle.queue_offset;
  const auto entry = std::ranges::lower_bound(queue->entries, offset, {}, &Entry::offset);
  if (entry == queue->entries.end()) {
    if (!queue->has_replayed) queue->end_replay(now_ms);
    return false;
  }
  const bool is_acknowledged = entry->offset == offset && entry->fingerprint == receipt.fingerprint;
  queue->has_replayed |= is_acknowledged;
  return is_acknowledged;
}

// After an offset reset, the message's first POP is later than the one that was acknowledged.
bool AckHistory::is_redelivery_of_acknowledged(const Receipt& receipt) const {
  if (!receipt.first_pop_time_ms) return false;
  const auto found = pop_time_ms_by_identity_.find(receipt.identity);
  return found != pop_time_ms_by_identity_.end() && *receipt.first_pop_time_ms <= found->second;
}

void AckHistory::on_empty(const wire::MessageQueue& name, std::int64_t now_ms) {
  Queue* queue = find(name.queue_id, name.topic, name.broker_name);
  if (queue != nullptr && !queue->has_replayed) queue->end_replay(now_ms);
}

void AckHistory::on_reset(const wire::MessageQueue& name, std::int64_t now_ms) {
  if (Queue* queue = find(name.queue_id, name.topic, name.broker_name)) queue->end_replay(now_ms);
}

void AckHistory::Queue::end_replay(std::int64_t now_ms) {
  replay_until_ms = std::min(replay_until_ms, now_ms + kReorderingMs);
}

AckHistory::Queue* AckHistory::find(std::int32_t queue_id, const std::string& topic, const std::string& broker) {
  const auto found = queues_.find(std::tie(queue_id, topic, broker));
  return found == queues_.end() ? nullptr : &found->second;
}

// Nothing expires during an outage, however long it is.
void AckHistory::expire(std::int64_t now_ms) {
  if (now_ms < next_expiry_ms_) return;
  next_expiry_ms_ = now_ms + kExpiryIntervalMs;
  if (now_ms >= recovery_until_ms_) decltype(pop_time_ms_by_identity_)().swap(pop_time_ms_by_identity_);
  for (auto queue = queues_.begin(); queue != queues_.end();) {
    auto& [entries, replay_until_ms, has_replayed] = queue->second;
    for (; now_ms >= replay_until_ms && !entries.empty() && now_ms - entries.front().added_ms >= kKeepMs; --size_)
      entries.pop_front();
    queue = entries.empty() ? queues_.erase(queue) : std::next(queue);
  }
}

}  // namespace gantry::pull_via_pop
