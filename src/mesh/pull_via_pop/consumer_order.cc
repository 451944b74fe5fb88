// Keeps an ordered queue with the consumer that is processing its message, while connections, proxies and brokers fail.
#include <algorithm>

#include "pull_via_pop/consumer.h"
#include "pull_via_pop/receipt_offset.h"

namespace gantry::pull_via_pop {
namespace {

// Without conversion, a client renews its queue locks every 20 s, and they last for 60 s.
constexpr std::int64_t kQueueLockMs = 40'000;
// A broker that has lost its locks accepts any receipt, and the low bits of an older one could match a later message.
constexpr std::int64_t kFinishedReceiptMs = 240'000;
constexpr std::int64_t kRelockRetryMs = 250;
constexpr std::int64_t kRelockGraceMs = 5'000;

}  // namespace

// How long the queues stay with a consumer that shows no sign of life.
std::int64_t Consumer::keep_ms() const {
  if (!profile_.is_orderly) return 0;
  return std::min(settings_.invisible_ms * 4 / 3, kQueueLockMs);
}

// A lease always has keep_ms() left, in case this proxy is killed.
Leases::Term Consumer::lease_term() const {
  if (keep_ms() == 0) return {settings_.invisible_ms, settings_.invisible_ms / 2};
  const std::int64_t renewal_ms = keep_ms() / 8;
  return {std::max(settings_.invisible_ms, keep_ms() + renewal_ms), renewal_ms};
}

// These clients get one message of a queue at a time, and cannot seek.
bool Consumer::carries_receipts() const {
  return profile_.is_orderly && profile_.commits_in_pulls && !profile_.is_lite;
}

void Consumer::on_lock(const wire::MessageQueue& name, bool is_locked) {
  if (const auto found = queues_.find(name); found != queues_.end()) found->second.is_unlocked = !is_locked;
}

void Consumer::on_disconnect() {
  for (auto& [name, queue] : queues_) queue.release_after(keep_ms());
  close();
}

bool Consumer::can_reclaim(const wire::MessageQueue& name, Position position, std::int64_t unix_ms) const {
  if (!is_receipt(position.next - 1)) return false;
  if (position.is_finished() && unix_ms - pop_time_ms_of(position.next - 1) > kFinishedReceiptMs) return false;
  return !reads(name) || queues_.at(name).messages.next_offset() < position.next;
}

void Consumer::reclaim(const wire::MessageQueue& name, Position position, std::int64_t broker_offset,
                       std::int64_t now_ms) {
  const std::int64_t offset = position.next - 1;
  const auto real = real_offset_of(offset, broker_offset);
  if (!real) return;
  profile_.is_orderly = true;
  leases_.use(lease_term());
  Receipt receipt{name.topic,
                  {*real, pop_time_ms_of(offset), lease_term().invisible_ms, wire::kPopOrderReviveQueue,
                   wire::retry_kind_of(name.topic), name.broker_name, name.queue_id, real}};
  if (position.is_finished()) return leases_.acknowledge(leases_.add(std::move(receipt), now_ms));
  if (is_closed_ || queues_.size() >= kQueuesMax) return;
  Queue& queue = add_queue(name, offset);
  queue.active_ms = queue.progress_ms = now_ms;
  queue.messages.reclaim(offset, std::move(receipt), now_ms);
}

// A restarted or new master may have no locks. The holder of a message pops it again, and the others let it go first.
void Consumer::doubt_locks(const std::string& broker, std::int64_t now_ms) {
  if (!carries_receipts() || keep_ms() == 0) return;
  for (auto& [name, queue] : queues_) {
    if (name.broker_name != broker) continue;
    queue.yields_to_holder = !queue.messages.has_uncommitted();
    queue.relock_at_ms = std::min(queue.relock_at_ms, now_ms + kRelockRetryMs);
  }
}

// If the broker still has the lock, the POP returns nothing.
void Consumer::relock_if_due(Queues::value_type& entry, std::int64_t now_ms) {
  Queue& queue = entry.second;
  if (!queue.messages.has_uncommitted()) queue.relock_at_ms = kNever;
  if (now_ms < queue.relock_at_ms) return wake_at(queue.relock_at_ms);
  if (queue.popping == 0 && !queue.reads_ahead() && start_pop(entry, 1, false, now_ms)) queue.relock_at_ms = kNever;
}

// The queue's gate must be open, which shows that the broker is back.
bool Consumer::waits_for_holder(Queue& queue, std::int64_t now_ms) {
  if (std::exchange(queue.yields_to_holder, false)) queue.yields_until_ms = now_ms + kRelockGraceMs;
  if (now_ms >= queue.yields_until_ms) return false;
  wake_at(queue.yields_until_ms);
  return true;
}

}  // namespace gantry::pull_via_pop
