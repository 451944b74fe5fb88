#include "messaging/delivery.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <limits>
#include <ranges>

#include "base/parse_number.h"
#include "base/utf8.h"
#include "messaging/system_properties.h"
#include "queueing/lite_topics.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/compression.h"
#include "wire/headers/pop.h"
#include "wire/headers/send.h"
#include "wire/lite.h"
#include "wire/message_id.h"

namespace gantry::messaging {
namespace {

constexpr std::size_t kDecompressedBytesMax = std::size_t{16} << 20;

// Clients agree on the format of an MD5 digest, but not of a CRC32.
std::string md5_hex(std::string_view body) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  static const EVP_MD* const md5 = EVP_MD_fetch(nullptr, "MD5", nullptr);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int bytes = 0;
  EVP_Digest(body.data(), body.size(), digest.data(), &bytes, md5, nullptr);
  std::string hex(std::size_t{2} * bytes, '0');
  for (std::size_t i = 0; i < bytes; ++i) {
    hex[2 * i] = kDigits[digest[i] >> 4];
    hex[(2 * i) + 1] = kDigits[digest[i] & 0xf];
  }
  return hex;
}

// A client cannot parse a response with a string that is not UTF-8.
std::string proto_string(std::string_view text) {
  const bool is_ascii = std::ranges::all_of(text, [](unsigned char c) { return c < 0x80; });
  return is_ascii ? std::string(text) : as_utf8(text);
}

void convert_property(std::string_view name, std::string_view value, v2::Message& message) {
  namespace property = wire::property;
  v2::SystemProperties& system = *message.mutable_system_properties();
  if (name == property::kUniqueKey) {
    if (system.message_id().empty()) system.set_message_id(proto_string(value));
  } else if (name == property::kTags) {
    system.set_tag(proto_string(value));
  } else if (name == property::kKeys) {
    for (const auto key : std::views::split(value, wire::kKeySeparator)) {
      if (!key.empty()) system.add_keys(proto_string({key.begin(), key.end()}));
    }
  } else if (name == property::kShardingKey) {
    system.set_message_group(proto_string(value));
  } else if (name == kBornHostProperty) {
    system.set_born_host(proto_string(value));
  } else if (name == kTraceContextProperty) {
    system.set_trace_context(proto_string(value));
  } else if (name == property::kTimerDeliverMs) {
    if (const auto ms = parse_number<std::int64_t>(value)) set_ms(*system.mutable_delivery_timestamp(), *ms);
  } else if (name == property::kDelayTimeLevel || name == property::kTimerDelaySec) {
    if (name == property::kTimerDelaySec || value != "0") system.set_message_type(v2::DELAY);
  } else if (name == property::kLiteTopic) {
    system.set_lite_topic(proto_string(value));
  } else if (name == property::kPriority) {
    if (const auto priority = parse_number<std::int32_t>(value).value_or(-1); priority >= 0)
      system.set_priority(priority);
  } else if (!is_system_property(name) && !(name == property::kLightQueues && queueing::is_lite_queue(value))) {
    v2::Property& user = *message.add_user_properties();
    user.set_key(proto_string(name));
    user.set_value(proto_string(value));
  }
}

v2::MessageType type_of_record(const wire::MessageView& record, const v2::SystemProperties& system) {
  if ((record.sys_flag & wire::sys_flag::kTransactionMask) != 0 ||
      record.property(wire::property::kTransactionPrepared))
    return v2::TRANSACTION;
  if (system.has_delivery_timestamp() || system.message_type() == v2::DELAY) return v2::DELAY;
  if (system.has_message_group()) return v2::FIFO;
  if (system.has_priority()) return v2::PRIORITY;
  return system.has_lite_topic() ? v2::LITE : v2::NORMAL;
}

Result<std::string> plain_body(const wire::MessageView& record) {
  if (!wire::is_compressed(record.sys_flag)) return std::string(record.body);
  const auto compression = wire::compression_of(record.sys_flag);
  if (!compression) return std::unexpected(compression.error());
  return wire::decompress(*compression, record.body, kDecompressedBytesMax);
}

// The header of a POP response, with its tables decoded.
struct PopTables {
  wire::PopMessageResponseHeader header;
  std::vector<wire::PopStartOffset> starts;
  std::vector<wire::PopOrderCount> order_counts;
};

Result<PopTables> decode_tables(const wire::Fields& fields) {
  auto header = wire::decode_header<wire::PopMessageResponseHeader>(fields);
  if (!header) return std::unexpected(header.error());
  auto starts = wire::decode_start_offsets(fields.get("startOffsetInfo"));
  if (!starts) return std::unexpected(starts.error());
  auto counts = wire::decode_order_counts(fields.get("orderCountInfo"));
  if (!counts) return std::unexpected(counts.error());
  return PopTables{std::move(*header), std::move(*starts), std::move(*counts)};
}

wire::PopReceipt receipt_of(const wire::MessageView& record, const PopTables& tables) {
  // A retried message is shown under its original topic, and brings its own receipt.
  if (const auto text = record.property(wire::property::kPopCk)) {
    if (auto own = wire::decode_receipt(*text)) return std::move(*own);
  }
  wire::PopReceipt receipt{.start_offset = record.queue_offset,
                           .pop_time_ms = tables.header.pop_time_ms,
                           .invisible_time_ms = tables.header.invisible_time_ms,
                           .revive_queue_id = tables.header.revive_queue_id,
                           .retry = wire::retry_kind_of(record.topic),
                           .queue_id = record.queue_id};
  for (const wire::PopStartOffset& start : tables.starts) {
    if (start.retry == receipt.retry && start.queue_id == receipt.queue_id) receipt.start_offset = start.start_offset;
  }
  return receipt;
}

// An ordered message is redelivered in place, so its record does not count the attempts.
std::int32_t attempt_of(const wire::MessageView& record, const PopTables& tables) {
  std::int32_t count = 0;
  for (const wire::PopOrderCount& entry : tables.order_counts) {
    if (entry.queue_id != record.queue_id || entry.queue_offset.value_or(record.queue_offset) != record.queue_offset)
      continue;
    count = entry.count;
    if (entry.queue_offset) break;
  }
  // A dead letter starts afresh for the group that reads it.
  const std::int32_t stored = queueing::is_dead_letter_topic(record.topic) && !record.property(wire::property::kPopCk)
                                  ? 0
                                  : record.reconsume_times;
  return std::clamp(count > 0 ? count : stored, 0, std::numeric_limits<std::int32_t>::max() - 1) + 1;
}

template <class Header>
Header header_of(const Lease& lease) {
  const wire::PopReceipt& receipt = lease.receipt.pop;
  Header header;
  header.consumer_group = lease.group;
  header.topic = wire::real_topic(lease.topic, lease.group, receipt.retry);
  header.queue_id = receipt.queue_id;
  header.extra_info = wire::encode_receipt(receipt);
  header.offset = receipt.queue_offset.value_or(0);
  header.broker_name = receipt.broker_name;
  return header;
}

wire::Command with_lite_topic(wire::Command request, const Receipt& receipt) {
  if (!receipt.lite_topic.empty()) request.fields.add(wire::kLiteTopicField, receipt.lite_topic);
  return request;
}

}  // namespace

Outcome<std::vector<Popped>> decode_popped(const wire::Command& response, const std::string& broker) {
  const auto tables = decode_tables(response.fields);
  if (!tables) return reject(v2::INTERNAL_SERVER_ERROR, "broker {}: {}", broker, tables.error().message);
  std::vector<Popped> all;
  const auto read = wire::for_each_message(response.body, [&](const wire::MessageView& record) {
    Receipt receipt{receipt_of(record, *tables), record.physical_offset};
    receipt.pop.broker_name = broker;
    if (!receipt.pop.queue_offset) receipt.pop.queue_offset = record.queue_offset;
    all.push_back({record, std::move(receipt), attempt_of(record, *tables)});
  });
  if (!read) return reject(v2::INTERNAL_SERVER_ERROR, "broker {}: {}", broker, read.error().message);
  return all;
}

Outcome<void> convert_record(const wire::MessageView& record, v2::Message& message) {
  auto body = plain_body(record);
  if (!body) return reject(v2::MESSAGE_CORRUPTED, "cannot decompress the body: {}", body.error().message);
  message.set_body(std::move(*body));
  v2::SystemProperties& system = *message.mutable_system_properties();
  wire::for_each_property(record.properties, [&](std::string_view name, std::string_view value) {
    convert_property(name, value, message);
    return true;
  });
  if (system.message_id().empty())
    system.set_message_id(wire::encode_offset_message_id({record.store_host, record.physical_offset}));
  if (system.born_host().empty()) system.set_born_host(wire::to_string(record.born_host));
  system.set_store_host(wire::to_string(record.store_host));
  system.set_message_type(type_of_record(record, system));
  if (system.message_type() == v2::DELAY && record.property(wire::property::kTimerDelaySec)) {
    const auto due_ms = parse_number<std::int64_t>(record.property("TIMER_OUT_MS").value_or(""));
    set_ms(*system.mutable_delivery_timestamp(), due_ms.value_or(record.store_timestamp_ms));
  }
  system.set_body_encoding(v2::IDENTITY);
  system.mutable_body_digest()->set_type(v2::MD5);
  system.mutable_body_digest()->set_checksum(md5_hex(message.body()));
  set_ms(*system.mutable_born_timestamp(), record.born_timestamp_ms);
  set_ms(*system.mutable_store_timestamp(), record.store_timestamp_ms);
  system.set_queue_id(record.queue_id);
  system.set_queue_offset(record.queue_offset);
  const auto origin_topic = record.property(wire::property::kRetryTopic);
  if (origin_topic && queueing::is_dead_letter_topic(record.topic)) {
    v2::DeadLetterQueue& origin = *system.mutable_dead_letter_queue();
    // Apache's brokers name the POP retry topic.
    const std::string_view group = record.topic.substr(queueing::kDeadLetterPrefix.size());
    origin.set_topic(proto_string(queueing::pop_origin_topic(*origin_topic, group)));
    origin.set_message_id(system.message_id());
  }
  return {};
}

wire::Command ack_request(const Lease& lease) {
  return with_lite_topic(
      wire::make_request(wire::request_code::kAckMessage, header_of<wire::AckMessageRequestHeader>(lease)),
      lease.receipt);
}

wire::Command change_invisible_request(const Lease& lease, std::int64_t invisible_ms) {
  auto header = header_of<wire::ChangeInvisibleTimeRequestHeader>(lease);
  header.invisible_time_ms = invisible_ms;
  return with_lite_topic(wire::make_request(wire::request_code::kChangeMessageInvisibletime, header), lease.receipt);
}

wire::Command dead_letter_request(const Lease& lease) {
  return wire::make_request(wire::request_code::kConsumerSendMsgBack,
                            wire::ConsumerSendMsgBackRequestHeader{.offset = lease.receipt.commit_log_offset,
                                                                   .group = lease.group,
                                                                   .delay_level = -1,
                                                                   .origin_topic = lease.topic,
                                                                   .max_reconsume_times = 0,
                                                                   .broker_name = lease.receipt.pop.broker_name});
}

Outcome<void> lease_outcome(const wire::Command& response) {
  namespace rc = wire::response_code;
  if (response.code == rc::kSuccess) return {};
  Failure failure = failure_of(response);
  // Clients repeat the request after any other code.
  if (response.code == rc::kNoMessage || response.code == rc::kMessageIllegal || response.code == rc::kTopicNotExist)
    failure.code = v2::INVALID_RECEIPT_HANDLE;
  return std::unexpected(std::move(failure));
}

Outcome<Receipt> changed_receipt(Receipt receipt, const wire::Command& response) {
  if (auto changed = lease_outcome(response); !changed) return std::unexpected(changed.error());
  const auto header = wire::decode_header<wire::ChangeInvisibleTimeResponseHeader>(response.fields);
  if (!header)
    return reject(v2::INTERNAL_SERVER_ERROR, "broker {}: {}", receipt.pop.broker_name, header.error().message);
  receipt.pop.start_offset = receipt.pop.queue_offset.value_or(0);
  receipt.pop.pop_time_ms = header->pop_time_ms;
  receipt.pop.invisible_time_ms = header->invisible_time_ms;
  receipt.pop.revive_queue_id = header->revive_queue_id;
  return receipt;
}

}  // namespace gantry::messaging
