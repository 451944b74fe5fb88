#include "messaging/lease_table.h"

#include <algorithm>

#include "base/invariant.h"

namespace gantry::messaging {
namespace {

bool is_from(const Batch& batch, const LeaseTable::Sources* sources) {
  return sources == nullptr || sources->contains({batch.group, batch.topic});
}

}  // namespace

// FNV-1a for the names, and a multiply-xorshift round for each number.
LeaseKey key_of(const Lease& lease) {
  std::uint64_t hash = 0xcbf29ce484222325;
  const auto add = [&hash](std::int64_t value) {
    hash = (hash ^ static_cast<std::uint64_t>(value)) * 0x9e3779b97f4a7c15;
    hash ^= hash >> 32;
  };
  const wire::PopReceipt& pop = lease.receipt.pop;
  for (const std::string* text : {&lease.group, &lease.topic, &pop.broker_name}) {
    add(std::ssize(*text));
    for (const unsigned char byte : *text) hash = (hash ^ byte) * 0x100000001b3;
  }
  for (const std::int64_t number : {pop.pop_time_ms, pop.invisible_time_ms, std::int64_t{pop.queue_id},
                                    pop.queue_offset.value_or(0), lease.receipt.commit_log_offset})
    add(number);
  return hash;
}

void LeaseTable::add(std::shared_ptr<Batch> batch, Receipt receipt, std::int64_t stored_unix_ms) {
  Lease lease{batch->group, batch->topic, std::move(receipt)};
  const auto [at, is_new] = held_.try_emplace(key_of(lease));
  if (!is_new) return;
  Held& held = at->second;
  held.expires_ms = batch->began_ms + lease.receipt.pop.invisible_time_ms;
  held.next = batch->is_renewed ? Step::renew : Step::none;
  held.batch = std::move(batch);
  held.receipt = std::move(lease.receipt);
  held.stored_unix_ms = stored_unix_ms;
  reschedule(at->first, held);
}

LeaseTable::Table::iterator LeaseTable::erase(Table::iterator lease) {
  if (!invariant(lease->second.in_flight == Step::none, "a lease is not dropped while its request is in flight"))
    --in_flight_;
  schedule(lease->first, lease->second, kNever);
  return held_.erase(lease);
}

void LeaseTable::schedule(LeaseKey key, Held& held, std::int64_t due_ms) {
  if (held.due_ms != kNever) due_.erase({held.due_ms, key});
  held.due_ms = due_ms;
  if (due_ms != kNever) due_.emplace(due_ms, key);
}

// A late renewal keeps the first receipt valid for longer, and that one works at any replica.
void LeaseTable::reschedule(LeaseKey key, Held& held) {
  if (held.claims > 0 || held.in_flight != Step::none) return schedule(key, held, kNever);
  if (held.next == Step::none) return schedule(key, held, held.expires_ms);
  schedule(key, held, held.next == Step::renew ? held.expires_ms - (lease_ms_ / 3) : 0);
}

bool LeaseTable::is_busy(LeaseKey key) const {
  if (in_flight_ == 0) return false;
  const auto found = held_.find(key);
  return found != held_.end() && found->second.in_flight != Step::none;
}

std::optional<Receipt> LeaseTable::claim(LeaseKey key) {
  const auto found = held_.find(key);
  if (found == held_.end()) return std::nullopt;
  Held& held = found->second;
  invariant(held.in_flight == Step::none, "a lease is not claimed while its receipt is being replaced");
  ++held.claims;
  note_settled(held);
  reschedule(key, held);
  return held.receipt;
}

void LeaseTable::unclaim(LeaseKey key, bool is_settled) {
  const auto found = held_.find(key);
  if (found == held_.end() || found->second.claims == 0) return;
  if (is_settled) return void(erase(found));
  --found->second.claims;
  reschedule(key, found->second);
}

void LeaseTable::note_settled(Held& held) {
  held.batch->arrival = Arrival::confirmed;
  reached_ms_ = std::max(reached_ms_, held.batch->began_ms);
}

void LeaseTable::apply(const Settlement& settlement) {
  const auto found = held_.find(settlement.key);
  if (found == held_.end()) return;
  Held& held = found->second;
  note_settled(held);
  // The other replica has passed the consumer's request on, which is enough while the consumer's receipt is valid.
  const bool is_replaced = !is_ordered(held.receipt) && (held.has_new_receipt || held.in_flight == Step::renew);
  if (!is_replaced && held.in_flight == Step::none && held.claims == 0) return void(erase(found));
  held.next = Step::none;
  if (is_replaced) held.next = settlement.retry_after_ms ? Step::retry : Step::acknowledge;
  held.retry_after_ms = settlement.retry_after_ms.value_or(0);
  reschedule(settlement.key, held);
}

bool LeaseTable::release(LeaseKey key) {
  const auto found = held_.find(key);
  if (found == held_.end()) return false;
  Held& held = found->second;
  if (held.next == Step::acknowledge || held.next == Step::retry) return true;
  held.next = Step::retry;
  held.retry_after_ms = kReleaseDelayMs;
  reschedule(key, held);
  return true;
}

void LeaseTable::release_all(const Sources* sources) {
  for (const auto& [key, held] : held_) {
    if (held.batch->is_released && is_from(*held.batch, sources)) release(key);
  }
  abandon_all(sources);
}

LeaseTable::Sources LeaseTable::renewed_sources() const {
  Sources sources;
  const Batch* last = nullptr;
  for (const auto& [key, held] : held_) {
    const Batch& batch = *held.batch;
    if (held.next != Step::renew || (last != nullptr && last->topic == batch.topic && last->group == batch.group))
      continue;
    sources.emplace(batch.group, batch.topic);
    last = &batch;
  }
  return sources;
}

void LeaseTable::abandon_all(const Sources* sources) {
  for (auto at = held_.begin(); at != held_.end();) {
    Held& held = at->second;
    if (!is_from(*held.batch, sources)) {
      ++at;
      continue;
    }
    if (held.next == Step::renew) held.next = Step::none;
    const bool is_idle = held.next == Step::none && held.in_flight == Step::none && held.claims == 0;
    at = is_idle ? erase(at) : std::next(at);
  }
}

void LeaseTable::suspect_all() {
  for (auto& [key, held] : held_) held.is_suspect = !is_ordered(held.receipt);
}

std::vector<Handover> LeaseTable::hand_over(const std::string& group, std::int64_t now_ms) {
  std::vector<Handover> leases;
  for (auto at = held_.begin(); at != held_.end();) {
    const Held& held = at->second;
    if (held.next != Step::renew || held.due_ms == kNever || held.batch->group != group) {
      ++at;
      continue;
    }
    leases.push_back({at->first, held.batch->topic, held.receipt, now_ms - held.batch->began_ms,
                      std::max<std::int64_t>(held.expires_ms - now_ms, 0), held.stored_unix_ms});
    at = erase(at);
  }
  return leases;
}

void LeaseTable::adopt(const std::string& group, Handover lease, std::int64_t now_ms) {
  const auto [at, is_new] = held_.try_emplace(lease.key);
  if (!is_new) return;
  Held& held = at->second;
  held.has_new_receipt = key_of({group, lease.topic, lease.receipt}) != lease.key;
  held.batch = std::make_shared<Batch>(Batch{.group = group,
                                             .topic = std::move(lease.topic),
                                             .began_ms = now_ms - lease.held_ms,
                                             .is_renewed = true,
                                             .is_released = true});
  held.receipt = std::move(lease.receipt);
  held.stored_unix_ms = lease.stored_unix_ms;
  held.expires_ms = now_ms + lease.left_ms;
  held.next = Step::renew;
  reschedule(lease.key, held);
}

bool LeaseTable::should_renew(Held& held, std::int64_t now_ms, std::optional<std::int64_t>& oldest_sure_ms) const {
  const Batch& batch = *held.batch;
  if (now_ms - batch.began_ms >= hold_ms_max_) return false;
  if (std::exchange(held.is_suspect, false) && batch.began_ms <= reached_ms_) return false;
  constexpr std::int64_t kDoubtfulLeases = 5;
  if (batch.arrival < Arrival::doubtful) return true;
  if (batch.arrival == Arrival::doubtful && now_ms - batch.began_ms < (kDoubtfulLeases - 1) * lease_ms_) return true;
  if (!oldest_sure_ms) {
    oldest_sure_ms = kNever;
    for (const auto& [key, other] : held_) {
      if (other.next == Step::renew && other.batch->arrival < Arrival::doubtful)
        oldest_sure_ms = std::min(*oldest_sure_ms, other.batch->began_ms);
    }
  }
  return *oldest_sure_ms <= batch.began_ms;
}

std::vector<LeaseTable::Request> LeaseTable::take_due(std::int64_t now_ms, bool may_renew) {
  std::vector<Request> requests;
  std::optional<std::int64_t> oldest_sure_ms;
  while (next_due_ms() <= now_ms) {
    const auto at = held_.find(due_.begin()->second);
    if (!invariant(at != held_.end(), "every scheduled lease is held")) {
      due_.erase(due_.begin());
      continue;
    }
    auto& [key, held] = *at;
    invariant(held.claims == 0 && held.in_flight == Step::none, "a lease has one request in flight at a time");
    // Apache's brokers accept an expired receipt for a new invisible time, and then deliver the message twice.
    const std::int64_t margin_ms = held.next == Step::retry && !held.has_new_receipt ? kReleaseDelayMs : 0;
    if (now_ms + margin_ms >= held.expires_ms) {
      erase(at);
    } else if (held.next == Step::renew && !may_renew) {
      schedule(key, held, held.expires_ms);
    } else if (held.next == Step::renew && !should_renew(held, now_ms, oldest_sure_ms)) {
      held.next = Step::none;
      reschedule(key, held);
    } else {
      held.in_flight = held.next;
      ++in_flight_;
      reschedule(key, held);
      requests.push_back({key, request_for(held)});
    }
  }
  return requests;
}

wire::Command LeaseTable::request_for(const Held& held) const {
  const Lease lease{held.batch->group, held.batch->topic, held.receipt};
  if (held.next == Step::acknowledge) return ack_request(lease);
  return change_invisible_request(lease, held.next == Step::renew ? lease_ms_ : held.retry_after_ms);
}

void LeaseTable::on_response(LeaseKey key, const wire::Command& response, std::int64_t now_ms) {
  const auto at = held_.find(key);
  if (!invariant(at != held_.end() && at->second.in_flight != Step::none, "a response belongs to a lease's request"))
    return;
  Held& held = at->second;
  const Step step = std::exchange(held.in_flight, Step::none);
  --in_flight_;
  const auto outcome = lease_outcome(response);
  if (!outcome) {
    // A retry that only lost its response would be delivered twice if it were repeated.
    if (outcome.error().code == v2::INVALID_RECEIPT_HANDLE || step == Step::retry) return void(erase(at));
    return schedule(key, held, held.next == Step::none ? held.expires_ms : now_ms + std::min(lease_ms_ / 10, 1'000L));
  }
  if (step != Step::renew) return void(erase(at));
  if (is_ordered(held.receipt)) {
    // Brokers state no times if the queue has moved past the message.
    if (const auto renewed = changed_receipt(held.receipt, response); renewed && renewed->pop.pop_time_ms != 0)
      held.receipt.pop.invisible_time_ms = renewed->pop.invisible_time_ms;
  } else if (auto renewed = changed_receipt(held.receipt, response)) {
    held.receipt = std::move(*renewed);
    held.has_new_receipt = true;
  } else {
    return void(erase(at));
  }
  held.expires_ms = now_ms + lease_ms_;
  reschedule(key, held);
}

bool LeaseTable::has_work() const {
  return std::ranges::any_of(held_, [](const auto& entry) { return entry.second.next != Step::none; });
}

queueing::HeldMessages LeaseTable::count(const std::string& group, std::int64_t unix_ms) const {
  queueing::HeldMessages counts;
  for (const auto& [key, held] : held_) {
    if (held.batch->group != group || held.next == Step::acknowledge) continue;
    const wire::PopReceipt& pop = held.receipt.pop;
    counts[{pop.broker_name, pop.queue_id, held.batch->topic}].add(
        pop, held.stored_unix_ms == 0 ? 0 : unix_ms - held.stored_unix_ms);
  }
  return counts;
}

}  // namespace gantry::messaging
