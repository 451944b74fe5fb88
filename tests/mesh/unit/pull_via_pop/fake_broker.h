// A model of a broker's POP state for one topic. Like a real broker, it reports success for stale receipts.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "wire/bodies/batch_ack.h"
#include "wire/bodies/stats.h"
#include "wire/codes.h"
#include "wire/headers/pop.h"
#include "wire/headers/pull.h"
#include "wire/message.h"
#include "wire/pop_receipt.h"

namespace gantry::pull_via_pop {

// What an ACK_MESSAGE or a BATCH_ACK_MESSAGE acknowledges. Empty for any other request.
inline std::vector<wire::PopReceipt> acknowledged_by(const wire::Command& request) {
  if (request.code == wire::request_code::kAckMessage)
    return {wire::decode_receipt(request.fields.get("extraInfo")).value()};
  std::vector<wire::PopReceipt> receipts;
  if (request.code != wire::request_code::kBatchAckMessage) return receipts;
  const auto body = wire::decode_body<wire::BatchAckMessageRequestBody>(request.body).value();
  for (const wire::BatchAck& ack : body.acks) {
    for (const std::uint32_t bit : ack.bit_set.ones()) {
      receipts.push_back({ack.start_offset, ack.pop_time_ms, ack.invisible_time_ms, ack.revive_queue_id,
                          static_cast<wire::RetryKind>(ack.retry.at(0)), body.broker_name, ack.queue_id,
                          ack.start_offset + bit});
    }
  }
  return receipts;
}

class FakeBroker {
 public:
  struct Message {
    std::int64_t visible_at_ms = 0, receipt = 0;
    std::string attempt;
    bool acknowledged = false;
  };

  FakeBroker(std::size_t queue_count, std::size_t length) : queues(queue_count, std::vector<Message>(length)) {}

  wire::Command handle(const wire::Command& request, std::int64_t now_ms) {
    if (request.code == wire::request_code::kPopMessage) return pop(request, now_ms);
    if (request.code == wire::request_code::kPullMessage) return pull(request);
    if (request.code == wire::request_code::kNotification) return notification(request, now_ms);
    if (request.code == wire::request_code::kGetConsumeStats) return consume_stats();
    if (request.code == wire::request_code::kGetBrokerConfig) {
      wire::Command response;
      response.body = config;
      response.version = version;
      return response;
    }
    for (const wire::PopReceipt& receipt : acknowledged_by(request)) {
      Message& message = queues.at(receipt.queue_id).at(*receipt.queue_offset);
      if (receipt.pop_time_ms == message.receipt) message.acknowledged = true;
    }
    if (request.code != wire::request_code::kChangeMessageInvisibletime) return {};
    const auto receipt = wire::decode_receipt(request.fields.get("extraInfo")).value();
    Message& message = queues.at(receipt.queue_id).at(*receipt.queue_offset);
    wire::Command response;
    if (receipt.pop_time_ms != message.receipt) return response;
    const auto header = wire::decode_header<wire::ChangeInvisibleTimeRequestHeader>(request.fields).value();
    message.visible_at_ms = now_ms + header.invisible_time_ms;
    if (receipt.revive_queue_id != wire::kPopOrderReviveQueue) message.receipt = ++receipts_;
    wire::encode_header(wire::ChangeInvisibleTimeResponseHeader{message.receipt, header.invisible_time_ms, 0},
                        response.fields);
    return response;
  }

  std::int64_t committed(int queue) const {
    return std::ranges::find(queues[queue], false, &Message::acknowledged) - queues[queue].begin();
  }

  bool is_drained() const {
    return std::ranges::all_of(queues,
                               [](const auto& queue) { return std::ranges::all_of(queue, &Message::acknowledged); });
  }

  std::vector<std::vector<Message>> queues;
  std::string config, topic = "t";
  std::string body;  // Of every message.
  std::int16_t version = 0;

 private:
  wire::Command notification(const wire::Command& request, std::int64_t now_ms) const {
    const auto wanted = wire::decode_header<wire::NotificationRequestHeader>(request.fields).value();
    const auto is_ready = [&](const Message& message) {
      return !message.acknowledged && now_ms >= message.visible_at_ms;
    };
    const auto has_ready = [&](const std::vector<Message>& queue) { return std::ranges::any_of(queue, is_ready); };
    const bool has_message =
        wanted.queue_id < 0 ? std::ranges::any_of(queues, has_ready) : has_ready(queues.at(wanted.queue_id));
    wire::Command response;
    response.fields.set("hasMsg", has_message ? "true" : "false");
    return response;
  }

  void append_record(std::string_view name, int queue, std::int64_t offset, std::string& records) const {
    wire::MessageView record;
    record.topic = name;
    record.body = body;
    record.queue_id = queue;
    record.queue_offset = record.physical_offset = offset;
    wire::encode_record(record, records).value();
  }

  wire::Command pull(const wire::Command& request) const {
    const auto wanted = wire::decode_header<wire::PullMessageRequestHeader>(request.fields).value();
    const auto end =
        std::min<std::int64_t>(wanted.queue_offset + wanted.max_messages, std::ssize(queues.at(wanted.queue_id)));
    wire::Command response;
    for (auto offset = wanted.queue_offset; offset < end; ++offset)
      append_record(wanted.topic, wanted.queue_id, offset, response.body);
    if (response.body.empty()) response.code = wire::response_code::kPullNotFound;
    return response;
  }

  // Of a group that has never pulled.
  wire::Command consume_stats() const {
    wire::ConsumeStats stats;
    for (int id = 0; id < std::ssize(queues); ++id)
      stats.offset_table[{"b", id, topic}].broker_offset = std::ssize(queues[id]);
    wire::Command response;
    response.body = wire::encode_body(stats);
    return response;
  }

  // A record's physical offset is its real queue offset, which identifies it after renumbering.
  wire::Command pop(const wire::Command& request, std::int64_t now_ms) {
    const auto wanted = wire::decode_header<wire::PopMessageRequestHeader>(request.fields).value();
    wire::Command response;
    wire::PopMessageResponseHeader header;
    response.version = version;
    header.pop_time_ms = ++receipts_;
    header.revive_queue_id = *wanted.order ? wire::kPopOrderReviveQueue : 0;
    std::vector<wire::PopStartOffset> starts;
    for (int id = 0; id < std::ssize(queues); ++id) {
      if (wanted.queue_id == id || wanted.queue_id == -1) starts.push_back({wire::retry_kind_of(wanted.topic), id, 0});
    }
    header.start_offset_info = wire::encode_start_offsets(starts);
    auto of_queue = wanted;
    const std::int32_t share = std::max(wanted.max_messages / static_cast<std::int32_t>(starts.size()), 1);
    std::int32_t left = wanted.max_messages;
    for (const wire::PopStartOffset& start : starts) {
      of_queue.queue_id = start.queue_id;
      of_queue.max_messages = std::min(share, left);
      left -= pop_queue(of_queue, now_ms, header, response);
    }
    if (response.body.empty()) response.code = wire::response_code::kPollingTimeout;
    wire::encode_header(header, response.fields);
    return response;
  }

  int pop_queue(const wire::PopMessageRequestHeader& wanted, std::int64_t now_ms,
                wire::PopMessageResponseHeader& header, wire::Command& response) {
    auto& queue = queues.at(wanted.queue_id);
    int count = 0;
    for (int offset = 0; offset < std::ssize(queue) && count < wanted.max_messages; ++offset) {
      Message& message = queue[offset];
      if (message.acknowledged) continue;
      if (now_ms < message.visible_at_ms && wanted.attempt_id != message.attempt) {
        if (*wanted.order) break;
        continue;
      }
      message = {now_ms + wanted.invisible_time_ms, header.pop_time_ms, wanted.attempt_id.value_or(""), false};
      append_record(wanted.topic, wanted.queue_id, offset, response.body);
      header.rest_num = std::ssize(queue) - offset - 1;
      ++count;
    }
    return count;
  }

  std::int64_t receipts_ = 0;
};

}  // namespace gantry::pull_via_pop
