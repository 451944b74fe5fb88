#include "pull_via_pop/virtual_queue.h"

#include <algorithm>

#include "base/invariant.h"
#include "pull_via_pop/receipt_offset.h"
#include "wire/message.h"

namespace gantry::pull_via_pop {

bool VirtualQueue::can_rewind_to(std::int64_t offset) const {
  return offset >= std::min(acknowledged_, history_start_.value_or(acknowledged_));
}

void VirtualQueue::on_pull(std::int64_t offset) {
  if (!last_response_.empty() && offset == last_response_offset_) return;
  std::string().swap(last_response_);
  if (offset > next_) {
    // Another proxy has served the client in between, possibly under the same offsets.
    release_from(0);
    while (!history_.empty()) forget_oldest_copy();
    history_start_.reset();
    next_ = received_ = finished_ = acknowledged_ = offset;
  } else if (offset < next_) {
    // The client has discarded messages. Their offsets are not reused, because a late commit could cover them.
    release_from(offset);
    received_ = finished_ = next_;
    replay_from(offset);
  } else {
    received_ = next_;
  }
}

void VirtualQueue::add(PoppedBatch batch, std::int64_t now_ms) {
  for (Receipt& receipt : batch.receipts) {
    is_orderly_ = receipt.is_orderly();
    last_lease_ = leases_.add(std::move(receipt), now_ms);
    buffered_.push_back(last_lease_);
  }
  buffered_records_ = buffered_records_.empty() ? std::move(batch.records) : buffered_records_ + batch.records;
}

std::string VirtualQueue::deliver(std::int64_t offset, std::size_t count) {
  if (!last_response_.empty()) return last_response_;
  if (count >= buffered_.size() && buffered_records_.size() <= kResponseBytesMax) {
    respond_with(offset, std::exchange(buffered_records_, {}), std::exchange(buffered_, {}));
    return last_response_;
  }
  std::size_t bytes = 0, seen = 0;
  (void)wire::for_each_message(buffered_records_, [&](const wire::MessageView& message) {
    if (seen > 0 && bytes + message.record.size() > kResponseBytesMax) return false;
    bytes += message.record.size();
    return ++seen < count;
  });
  const auto end = buffered_.begin() + static_cast<std::ptrdiff_t>(seen);
  respond_with(offset, buffered_records_.substr(0, bytes), std::vector<LeaseId>(buffered_.begin(), end));
  buffered_records_.erase(0, bytes);
  buffered_.erase(buffered_.begin(), end);
  return last_response_;
}

std::string VirtualQueue::deliver_with_receipt(std::int64_t offset) {
  const Receipt* receipt = last_response_.empty() ? leases_.receipt_of(buffered_.front()) : nullptr;
  if (receipt != nullptr && receipt->is_orderly())
    next_ = finished_ = receipt_offset(receipt->handle.pop_time_ms, *receipt->handle.queue_offset, next_);
  return deliver(offset, 1);
}

void VirtualQueue::reclaim(std::int64_t offset, Receipt receipt, std::int64_t now_ms) {
  if (offset < next_) return;  // A repeated pull has reclaimed it.
  on_pull(offset);
  is_orderly_ = true;
  last_lease_ = leases_.take_over(std::move(receipt), now_ms);
  delivered_.push_back({next_++, last_lease_});
}

bool VirtualQueue::relock(const Receipt& receipt) {
  Receipt* held = receipt.is_orderly() && has_uncommitted() ? leases_.receipt_of(delivered_.back().lease) : nullptr;
  if (held == nullptr || held->fingerprint != receipt.fingerprint) return false;
  *held = receipt;
  return true;
}

void VirtualQueue::respond_with(std::int64_t offset, std::string records, const std::vector<LeaseId>& leases) {
  invariant(delivered_.empty() || delivered_.back().offset < next_, "a virtual offset is used only once");
  last_response_ = std::move(records);
  last_response_offset_ = offset;
  renumber(last_response_, next_);
  for (const LeaseId lease : leases) delivered_.push_back({next_++, lease});
  if (!history_start_) return;
  (void)wire::for_each_message(last_response_, [&](const wire::MessageView& message) {
    history_.push_back({message.queue_offset, leases.front() != kNoLease, std::string(message.record)});
    history_bytes_ += message.record.size();
  });
  while (history_.size() > kHistoryMessagesMax || history_bytes_ > kHistoryBytesMax) forget_oldest_copy();
}

// The broker brings back the released messages. The acknowledged ones exist only in the history.
void VirtualQueue::replay_from(std::int64_t offset) {
  const auto first = std::ranges::lower_bound(history_, offset, {}, &Copy::offset);
  std::string records;
  std::vector<LeaseId> leases;
  for (auto copy = first; copy != history_.end(); ++copy) {
    history_bytes_ -= copy->record.size();
    if (copy->has_lease && copy->offset >= acknowledged_) continue;
    records += copy->record;
    leases.push_back(kNoLease);
  }
  history_.erase(first, history_.end());
  if (!leases.empty()) respond_with(offset, std::move(records), leases);
}

void VirtualQueue::forget_oldest_copy() {
  const Copy& oldest = history_.front();
  history_start_ = oldest.offset + 1;
  if (!oldest.has_lease) acknowledged_ = std::max(acknowledged_, oldest.offset + 1);
  history_bytes_ -= oldest.record.size();
  history_.pop_front();
}

std::int64_t VirtualQueue::commit(std::int64_t offset) {
  // A client that has moved to another proxy still reports here, but about other messages, which can have the same
  // offsets. This commit shows that it was still reading through this connection.
  if (const auto proof = std::exchange(proof_, std::nullopt); proof && proof->lowest == offset)
    acknowledge_finished(*proof);
  if (offset > next_) return 0;  // It counts another proxy's messages.
  for (; !delivered_.empty() && delivered_.front().offset < offset; delivered_.pop_front()) {
    leases_.acknowledge(delivered_.front().lease);
    acknowledged_ = std::max(acknowledged_, delivered_.front().offset + 1);
  }
  invariant(acknowledged_ <= next_, "only delivered messages are acknowledged");
  return count_finished(offset);
}

std::int64_t VirtualQueue::count_finished(std::int64_t offset) {
  const std::int64_t count = std::clamp(offset, finished_, next_) - finished_;
  finished_ += count;
  return count;
}

void VirtualQueue::on_report(const wire::ProcessQueueInfo& cache, std::int64_t received) {
  const std::int64_t lowest = cache.cached_msg_min_offset, highest = cache.cached_msg_max_offset;
  if (cache.dropped || cache.cached_msg_count <= 0) return;
  if (lowest <= 0 || highest < lowest || highest - lowest < cache.cached_msg_count - 1) return;
  proof_ = Proof{lowest, highest, cache.cached_msg_count <= 2, received};
}

void VirtualQueue::acknowledge_finished(const Proof& proof) {
  std::erase_if(delivered_, [&](const Delivered& message) {
    // A message from `received` on may still have been on its way, and is absent from the report for that reason.
    if (message.offset >= proof.received || message.offset <= proof.lowest || message.offset < provable_from_)
      return false;
    const bool is_finished = message.offset > proof.highest || (proof.names_all && message.offset < proof.highest);
    if (is_finished) leases_.acknowledge(message.lease);
    return is_finished;
  });
}

void VirtualQueue::release_from(std::int64_t offset) {
  if (is_orderly_) release_buffered();
  for (; !delivered_.empty() && delivered_.back().offset >= offset; delivered_.pop_back())
    leases_.release(delivered_.back().lease);
}

void VirtualQueue::release_buffered() {
  for (const LeaseId lease : std::exchange(buffered_, {})) leases_.release(lease);
  buffered_records_.clear();
}

void VirtualQueue::release_all(std::int64_t delay_ms) {
  release_buffered();
  for (; !delivered_.empty(); delivered_.pop_back()) leases_.release_after(delivered_.back().lease, delay_ms);
  last_response_.clear();
  finished_ = next_;
}

}  // namespace gantry::pull_via_pop
