#include "pull_via_pop/read_ahead.h"

#include <algorithm>

#include "wire/codes.h"
#include "wire/headers/pull.h"
#include "wire/message.h"

namespace gantry::pull_via_pop {
namespace {

constexpr std::int16_t kRepeatablePopVersion = wire::kVersion5_2_0;  // Older brokers may ignore the attempt's ID.
constexpr std::int64_t kSlowBatchMs = 100, kEmptyReadAheadMs = 500;
constexpr std::size_t kReadAheadMessagesMax = 1'000;  // As many as a stock client prefetches.
// A repeated POP must return a successor of the anchor, and Apache's broker returns 64 KiB of a backlog on disk.
constexpr std::size_t kReadAheadRecordBytesMax = 32 * 1024;
// A POP is also empty when it collides with that of another consumer.
constexpr std::int64_t kRepeatedPopBackoffMs = 25, kRepeatedPopsMax = 20;

// The records before the first one that is too large.
std::string_view small_records_of(std::string_view records) {
  std::size_t bytes = 0;
  (void)wire::for_each_message(records, [&](const wire::MessageView& message) {
    if (message.record.size() > kReadAheadRecordBytesMax) return false;
    bytes += message.record.size();
    return true;
  });
  return records.substr(0, bytes);
}

}  // namespace

wire::MessageQueue ReadAhead::queue() const { return {pop_.broker_name.value_or(""), pop_.queue_id, pop_.topic}; }

void ReadAhead::on_batch(const wire::Command& response, std::int64_t now_ms) {
  std::vector<LeaseId> ids = messages_.buffered();
  if (ids.empty() || response.version < kRepeatablePopVersion) return;
  if (small_records_of(response.body).size() < response.body.size()) return;
  run_ = {ids.back()};
  ids.pop_back();
  before_anchor_ = std::move(ids);
  next_pull_ms_ = now_ms + kSlowBatchMs;
}

std::int64_t ReadAhead::next_pull_ms() const {
  if (run_.empty() || run_.size() >= kReadAheadMessagesMax || failed_pops_ > 0) return kNever;
  return leases_.is_held(run_.front()) && leases_.is_held(run_.back()) ? next_pull_ms_ : kNever;
}

wire::Command ReadAhead::pull(std::int64_t count) {
  in_flight_ = Request::pull;
  pulled_after_ = run_.back();
  leases_.pin(run_.front());
  wire::PullMessageRequestHeader header;
  header.consumer_group = pop_.consumer_group;
  header.topic = pop_.topic;
  header.queue_id = pop_.queue_id;
  header.broker_name = pop_.broker_name;
  header.queue_offset = *leases_.receipt_of(pulled_after_)->handle.queue_offset + 1;
  header.max_messages = static_cast<std::int32_t>(count);
  header.sys_flag = wire::pull_flag::kSubscription;
  header.subscription = pop_.exp;
  header.expression_type = pop_.exp_type;
  return wire::make_request(wire::request_code::kPullMessage, header);
}

std::optional<wire::Command> ReadAhead::advance(std::int64_t now_ms) {
  if (is_waiting()) return std::nullopt;
  if (run_.size() == 1) leases_.unpin(run_.front());
  drop_released();
  if (run_.empty() || now_ms < next_pop_ms_ || !leases_.is_deferred(run_.front())) return std::nullopt;
  // The POP would invalidate the acknowledgements in flight.
  if (std::ranges::any_of(before_anchor_, [&](LeaseId id) { return leases_.contains(id); })) return std::nullopt;
  in_flight_ = Request::pop;
  pop_.max_messages = static_cast<std::int32_t>(std::min<std::int64_t>(std::ssize(run_), kPopMessagesMax));
  pop_.poll_time_ms = 0;
  return wire::make_request(wire::request_code::kPopMessage, pop_);
}

// A queue releases its newest messages first.
void ReadAhead::drop_released() {
  while (!run_.empty() && !leases_.is_held(run_.back())) run_.pop_back();
  if (!run_.empty() && !leases_.is_held(run_.front())) end();
}

std::size_t ReadAhead::on_response(const wire::Command& response, std::int64_t now_ms) {
  drop_released();
  if (std::exchange(in_flight_, Request::none) == Request::pull) return on_pulled(response, now_ms);
  on_popped(response, now_ms);
  return 0;
}

std::size_t ReadAhead::on_pulled(const wire::Command& response, std::int64_t now_ms) {
  next_pull_ms_ = now_ms + kEmptyReadAheadMs;
  if (response.code != wire::response_code::kSuccess || run_.empty() || run_.back() != pulled_after_) return 0;
  const std::string_view records = small_records_of(response.body);
  auto batch = read_pulled_batch(records, pop_.consumer_group, queue());
  next_pull_ms_ = batch && !records.empty() ? now_ms : kNever;
  if (!batch) return 0;
  const std::ptrdiff_t count = std::ssize(batch->receipts);
  messages_.add(std::move(*batch), now_ms);
  run_.insert(run_.end(), messages_.buffered().end() - count, messages_.buffered().end());
  return static_cast<std::size_t>(count);
}

void ReadAhead::on_popped(const wire::Command& response, std::int64_t now_ms) {
  auto batch = read_popped_batch(response, pop_.consumer_group, queue());
  if (response.code != wire::response_code::kSuccess || !batch) {
    next_pop_ms_ = now_ms + ++failed_pops_ * kRepeatedPopBackoffMs;
    if (failed_pops_ >= kRepeatedPopsMax) end();
    return;
  }
  failed_pops_ = 0;
  std::size_t matched = 0;
  for (Receipt& receipt : batch->receipts) {
    const Receipt* known = matched < run_.size() ? leases_.receipt_of(run_[matched]) : nullptr;
    if (known != nullptr && known->fingerprint == receipt.fingerprint) {
      leases_.replace_receipt(run_[matched++], std::move(receipt), now_ms);
    } else {
      leases_.release(leases_.add(std::move(receipt), now_ms));
    }
  }
  if (matched < 2) return end();
  for (before_anchor_.clear(); matched > 1; --matched) {
    before_anchor_.push_back(run_.front());
    leases_.unpin(run_.front());
    run_.pop_front();
  }
}

// The broker delivers the pulled messages again.
void ReadAhead::end() {
  for (const LeaseId id : std::exchange(run_, {})) leases_.unpin(id);
}

}  // namespace gantry::pull_via_pop
