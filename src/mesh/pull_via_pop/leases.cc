#include "pull_via_pop/leases.h"

#include <algorithm>

#include "base/invariant.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/pop.h"

namespace gantry::pull_via_pop {
namespace {

constexpr std::int64_t kLeaseRetryMs = 500;
// Lets the departing consumer's own polls close first. They could otherwise take the message again. An orderly
// consumer has no poll on a queue whose message it holds.
constexpr std::int64_t kUnorderedReleaseDelayMs = 500;

template <class Header>
Header header_for(const std::string& group, const Receipt& receipt) {
  Header header;
  header.consumer_group = group;
  header.topic = receipt.topic;
  header.queue_id = receipt.handle.queue_id;
  header.extra_info = wire::encode_receipt(receipt.handle);
  header.offset = *receipt.handle.queue_offset;
  header.broker_name = receipt.handle.broker_name;
  return header;
}

wire::Command invisible_time_request(const std::string& group, const Receipt& receipt, std::int64_t invisible_ms) {
  auto header = header_for<wire::ChangeInvisibleTimeRequestHeader>(group, receipt);
  header.invisible_time_ms = invisible_ms;
  return wire::make_request(wire::request_code::kChangeMessageInvisibletime, header);
}

void apply_renewal(const wire::Command& response, Receipt& receipt) {
  if (receipt.is_orderly()) return;  // These receipts stay valid.
  const auto header = wire::decode_header<wire::ChangeInvisibleTimeResponseHeader>(response.fields);
  if (!header) return;
  receipt.handle.start_offset = *receipt.handle.queue_offset;
  receipt.handle.pop_time_ms = header->pop_time_ms;
  receipt.handle.invisible_time_ms = header->invisible_time_ms;
  receipt.handle.revive_queue_id = header->revive_queue_id;
}

bool is_temporary(const wire::Command& response) {
  return is_unavailable(response) || response.code == wire::response_code::kSystemBusy;
}

}  // namespace

wire::Command release_request(const std::string& group, const Receipt& receipt) {
  return invisible_time_request(group, receipt, receipt.is_orderly() ? 0 : kUnorderedReleaseDelayMs);
}

bool is_unavailable(const wire::Command& response) {
  return response.code == wire::response_code::kSystemError ||
         response.code == wire::response_code::kServiceNotAvailable;
}

LeaseId Leases::add(Receipt receipt, std::int64_t now_ms) {
  const LeaseId id = ++last_id_;
  Lease& lease = leases_[id];
  lease.receipt = std::move(receipt);
  lease.began_ms = now_ms;
  lease.expires_ms = now_ms + term_.invisible_ms;
  lease.is_pinned = lease.receipt.is_pulled;
  if (!lease.receipt.is_pulled) schedule(id, lease, now_ms + term_.renewal_ms);
  return id;
}

LeaseId Leases::take_over(Receipt receipt, std::int64_t now_ms) {
  const LeaseId id = add(std::move(receipt), now_ms);
  schedule(id, leases_.at(id), 0);
  return id;
}

Receipt* Leases::receipt_of(LeaseId id) {
  const auto found = leases_.find(id);
  return found == leases_.end() ? nullptr : &found->second.receipt;
}

std::optional<std::int64_t> Leases::began_ms(LeaseId id) const {
  const auto found = leases_.find(id);
  return found == leases_.end() ? std::nullopt : std::optional(found->second.began_ms);
}

void Leases::release_after(LeaseId id, std::int64_t delay_ms) {
  if (const auto found = leases_.find(id); found != leases_.end()) found->second.release_delay_ms = delay_ms;
  release(id);
}

void Leases::unpin(LeaseId id) {
  const auto found = leases_.find(id);
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  lease.is_pinned = false;
  if (lease.receipt.is_pulled) {
    leases_.erase(found);
  } else if (std::exchange(lease.is_deferred, false)) {
    acknowledge(id);
  }
}

void Leases::replace_receipt(LeaseId id, Receipt receipt, std::int64_t now_ms) {
  Lease& lease = leases_.at(id);
  lease.receipt = std::move(receipt);
  lease.expires_ms = now_ms + term_.invisible_ms;
  if (lease.in_flight == Operation::none) schedule(id, lease, now_ms + term_.renewal_ms);
}

queueing::HeldMessages Leases::held(std::int64_t now_ms) const {
  queueing::HeldMessages held;
  for (const auto& [id, lease] : leases_) {
    if (lease.next == Operation::acknowledge) continue;
    const wire::PopReceipt& handle = lease.receipt.handle;
    const std::string topic(queueing::pop_origin_topic(lease.receipt.topic, group_));
    held[{handle.broker_name, handle.queue_id, topic}].add(handle, now_ms - lease.began_ms);
  }
  return held;
}

std::optional<std::int64_t> Leases::oldest_ms() const {
  if (leases_.empty()) return std::nullopt;
  return std::ranges::min_element(leases_, {}, [](const auto& entry) { return entry.first; })->second.began_ms;
}

// A renewal or a release records the message again, also on a master that has never seen its receipt.
std::int64_t Leases::deadline_ms(const Lease& lease) {
  const bool needs_recording = lease.receipt.is_lost_on_failover && lease.next != Operation::acknowledge;
  return lease.expires_ms + (needs_recording ? kOutageMsMax : 0);
}

void Leases::finish(LeaseId id, Operation operation) {
  const auto found = leases_.find(id);
  if (found == leases_.end()) return;  // It has expired.
  Lease& lease = found->second;
  if (!invariant(lease.next == Operation::renew, "a message is acknowledged or released only once")) return;
  lease.is_deferred = lease.is_pinned && operation == Operation::acknowledge;
  if (lease.is_deferred) return;
  if (lease.receipt.is_pulled) return unpin(id);
  lease.next = operation;
  if (lease.in_flight != Operation::none) return;
  schedule(id, lease, 0);
}

void Leases::schedule(LeaseId id, Lease& lease, std::int64_t due_ms) {
  due_.erase({lease.due_ms, id});
  lease.due_ms = due_ms;
  due_.emplace(due_ms, id);
}

std::int64_t Leases::next_lease_due_ms() const {
  return due_.empty() || in_flight_ >= kRequestsMax ? kNever : due_.begin()->first;
}

std::int64_t Leases::next_due_ms() const {
  std::int64_t due_ms = next_lease_due_ms();
  for (const auto& [broker, batch] : open_batches_) due_ms = std::min(due_ms, batch.due_ms);
  return due_ms;
}

std::vector<LeaseRequest> Leases::take_due(std::int64_t now_ms) {
  std::vector<LeaseRequest> requests;
  while (next_lease_due_ms() <= now_ms) {
    const LeaseId id = due_.extract(due_.begin()).value().second;
    Lease& lease = leases_.at(id);
    // Apache's broker accepts an expired receipt for a new invisible time, and would redeliver the message twice.
    if (now_ms >= deadline_ms(lease) && lease.next != Operation::acknowledge) {
      leases_.erase(id);
      continue;
    }
    if (lease.next == Operation::acknowledge && history_ != nullptr && !lease.receipt.is_orderly())
      history_->add(lease.receipt, now_ms);
    if (!joins_batch(lease, now_ms)) {
      requests.push_back(start_request(id));
      continue;
    }
    const std::string& broker = lease.receipt.handle.broker_name;
    Batch& batch = open_batches_[broker];
    if (batch.leases.empty()) batch.due_ms = now_ms + kBatchDelayMs;
    batch.leases.push_back(id);
    batch.acks.add(group_, lease.receipt);
    if (batch.acks.is_full()) requests.push_back(start_batch(broker));
  }
  for (auto next = open_batches_.begin(); next != open_batches_.end();) {
    const auto& [broker, batch] = *next++;
    if (is_flushing_ || batch.due_ms <= now_ms) requests.push_back(start_batch(broker));
  }
  is_flushing_ = false;
  return requests;
}

bool Leases::joins_batch(const Lease& lease, std::int64_t now_ms) const {
  if (lease.next != Operation::acknowledge || !AckBatch::can_contain(lease.receipt)) return false;
  const auto refused = batch_refused_ms_.find(lease.receipt.handle.broker_name);
  return refused == batch_refused_ms_.end() || now_ms - refused->second >= kBatchRefusalMs;
}

LeaseRequest Leases::start_request(LeaseId id) {
  Lease& lease = leases_.at(id);
  lease.in_flight = lease.next;
  ++in_flight_;
  return {id, lease.receipt.handle.broker_name, request_for(lease)};
}

LeaseRequest Leases::start_batch(const std::string& broker) {
  const auto entry = open_batches_.extract(broker);
  Batch& batch = entry.mapped();
  const LeaseId first = batch.leases.front();
  if (batch.leases.size() == 1) return start_request(first);
  batches_in_flight_[first] = std::move(batch.leases);
  ++in_flight_;
  return {first, entry.key(), batch.acks.request()};
}

// After any failure, each message is acknowledged by a request of its own, which has the usual retries.
void Leases::on_batch_response(const std::vector<LeaseId>& ids, const wire::Command& response, std::int64_t now_ms) {
  --in_flight_;
  if (response.code == wire::response_code::kSuccess) {
    for (const LeaseId id : ids) leases_.erase(id);
    return;
  }
  if (!is_temporary(response)) batch_refused_ms_[leases_.at(ids.front()).receipt.handle.broker_name] = now_ms;
  for (const LeaseId id : ids) {
    Lease& lease = leases_.at(id);
    lease.receipt.allows_batch = false;
    schedule(id, lease, 0);
  }
}

wire::Command Leases::request_for(const Lease& lease) const {
  if (lease.next == Operation::renew) return invisible_time_request(group_, lease.receipt, term_.invisible_ms);
  if (lease.release_delay_ms > 0) return invisible_time_request(group_, lease.receipt, lease.release_delay_ms);
  if (lease.next == Operation::release) return release_request(group_, lease.receipt);
  return wire::make_request(wire::request_code::kAckMessage,
                            header_for<wire::AckMessageRequestHeader>(group_, lease.receipt));
}

void Leases::on_response(LeaseId id, const wire::Command& response, std::int64_t now_ms) {
  namespace code = wire::response_code;
  if (const auto batch = batches_in_flight_.extract(id)) return on_batch_response(batch.mapped(), response, now_ms);
  Lease& lease = leases_.at(id);
  const Operation operation = std::exchange(lease.in_flight, Operation::none);
  if (!invariant(operation != Operation::none, "a lease gets a response only to its request in flight")) return;
  --in_flight_;
  if (response.code == code::kSuccess && operation == Operation::release) ++releases_;
  if (response.code == code::kSuccess && operation == Operation::renew) {
    ++renewals_;
    apply_renewal(response, lease.receipt);
    lease.expires_ms = now_ms + term_.invisible_ms;
    return schedule(id, lease, lease.next == Operation::renew ? now_ms + term_.renewal_ms : 0);
  }
  const bool is_invalid = response.code == code::kNoMessage || response.code == code::kMessageIllegal;
  if (response.code == code::kSuccess || is_invalid ||
      now_ms >= (is_temporary(response) ? deadline_ms(lease) : lease.expires_ms)) {
    leases_.erase(id);
  } else {
    schedule(id, lease, now_ms + kLeaseRetryMs);
  }
}

}  // namespace gantry::pull_via_pop
