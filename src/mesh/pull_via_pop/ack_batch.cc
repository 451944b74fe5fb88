#include "pull_via_pop/ack_batch.h"

#include <algorithm>

#include "wire/codes.h"

namespace gantry::pull_via_pop {
namespace {

std::int64_t position_in_pop(const wire::PopReceipt& handle) { return *handle.queue_offset - handle.start_offset; }

}  // namespace

// An ordered queue waits for each acknowledgement, and a redelivered message needs other permissions.
bool AckBatch::can_contain(const Receipt& receipt) {
  const wire::PopReceipt& handle = receipt.handle;
  if (!receipt.allows_batch || receipt.is_orderly() || handle.retry != wire::RetryKind::normal) return false;
  return handle.start_offset >= 0 && *handle.queue_offset >= handle.start_offset &&
         position_in_pop(handle) < std::int64_t{wire::BitSet::kBitsMax};
}

void AckBatch::add(const std::string& group, const Receipt& receipt) {
  const wire::PopReceipt& handle = receipt.handle;
  auto record = std::ranges::find_if(body_.acks, [&](const wire::BatchAck& ack) {
    return ack.start_offset == handle.start_offset && ack.pop_time_ms == handle.pop_time_ms &&
           ack.queue_id == handle.queue_id && ack.revive_queue_id == handle.revive_queue_id &&
           ack.topic == receipt.topic;
  });
  if (record == body_.acks.end()) {
    body_.broker_name = handle.broker_name;
    record = body_.acks.insert(record, wire::BatchAck{.bit_set = {},
                                                      .consumer_group = group,
                                                      .invisible_time_ms = handle.invisible_time_ms,
                                                      .pop_time_ms = handle.pop_time_ms,
                                                      .queue_id = handle.queue_id,
                                                      .retry = std::string(1, static_cast<char>(handle.retry)),
                                                      .revive_queue_id = handle.revive_queue_id,
                                                      .start_offset = handle.start_offset,
                                                      .topic = receipt.topic});
  }
  record->bit_set.set(static_cast<std::size_t>(position_in_pop(handle)));
}

wire::Command AckBatch::request() const {
  wire::Command request = wire::make_request(wire::request_code::kBatchAckMessage);
  request.body = wire::encode_body(body_);
  return request;
}

}  // namespace gantry::pull_via_pop
