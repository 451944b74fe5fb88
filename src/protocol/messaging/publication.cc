#include "messaging/publication.h"

#include <algorithm>
#include <array>

#include "messaging/handles.h"
#include "messaging/lite.h"
#include "messaging/system_properties.h"
#include "queueing/topic_names.h"
#include "wire/batch.h"
#include "wire/codes.h"
#include "wire/compression.h"
#include "wire/headers/send.h"
#include "wire/lite.h"
#include "wire/message_id.h"

namespace gantry::messaging {
namespace {

// The limits of Apache's proxy, but for the batch.
constexpr int kUserPropertiesMax = 128;
constexpr std::size_t kUserPropertyBytesMax = std::size_t{16} * 1024;
constexpr int kBatchMessagesMax = 1'024;
constexpr std::size_t kMessageIdBytesMax = 255;
constexpr std::size_t kBrokerPropertyBytes = 1'024;  // Left for the properties that brokers add.

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7f; });
}

bool has_separator(std::string_view text) {
  return text.contains(wire::kNameValueSeparator) || text.contains(wire::kPropertySeparator);
}

// An empty value is left out, because brokers drop it.
void append_property(std::string& encoded, std::string_view name, std::string_view value) {
  if (value.empty()) return;
  encoded.append(name).append(1, wire::kNameValueSeparator).append(value).append(1, wire::kPropertySeparator);
}

Outcome<v2::MessageType> type_to_send(const v2::SystemProperties& system) {
  const v2::MessageType stated = system.message_type();
  const bool is_lite = stated == v2::LITE || !system.lite_topic().empty();
  const bool has_priority = stated == v2::PRIORITY || system.priority() != 0;
  const bool is_fifo = !system.message_group().empty();
  const bool is_delayed = system.has_delivery_timestamp();
  const bool is_half = stated == v2::TRANSACTION;
  if (std::ranges::count(std::array{is_fifo, is_delayed, is_half, is_lite, has_priority}, true) > 1)
    return reject(v2::MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
                  "a message can be only one of FIFO, delayed, transactional, lite and priority");
  if (is_lite) {
    if (auto valid = check_lite_topic(system.lite_topic()); !valid) return std::unexpected(valid.error());
    return v2::LITE;
  }
  if (system.priority() < 0) return reject(v2::BAD_REQUEST, "a priority cannot be negative");
  if (has_priority) return v2::PRIORITY;
  if (is_fifo) return v2::FIFO;
  if (is_delayed) return v2::DELAY;
  if (stated == v2::FIFO) return reject(v2::ILLEGAL_MESSAGE_GROUP, "a FIFO message needs a message group");
  if (stated == v2::DELAY) return reject(v2::ILLEGAL_DELIVERY_TIME, "a delayed message needs a delivery time");
  return is_half ? v2::TRANSACTION : v2::NORMAL;
}

Outcome<void> check_system_properties(const v2::SystemProperties& system) {
  const std::string& id = system.message_id();
  if (id.empty() || id.size() > kMessageIdBytesMax || has_control_character(id))
    return reject(v2::ILLEGAL_MESSAGE_ID, "a message ID has 1 to {} printable characters", kMessageIdBytesMax);
  if (system.tag().contains('|') || has_control_character(system.tag()))
    return reject(v2::ILLEGAL_MESSAGE_TAG, "a tag cannot contain '|' or control characters");
  if (std::ranges::any_of(system.keys(), has_control_character))
    return reject(v2::ILLEGAL_MESSAGE_KEY, "a key cannot contain control characters");
  if (has_control_character(system.message_group()))
    return reject(v2::ILLEGAL_MESSAGE_GROUP, "a message group cannot contain control characters");
  if (has_separator(system.born_host()) || has_separator(system.trace_context()))
    return reject(v2::BAD_REQUEST, "the born host and the trace context cannot contain the bytes 1 and 2");
  if (system.has_delivery_timestamp() && to_ms(system.delivery_timestamp()) < 0)
    return reject(v2::ILLEGAL_DELIVERY_TIME, "the delivery time is before 1970");
  return {};
}

Outcome<void> append_user_properties(const v2::Message& message, std::string& encoded) {
  std::size_t bytes = 0;
  for (const v2::Property& property : message.user_properties())
    bytes += property.key().size() + property.value().size();
  if (message.user_properties_size() > kUserPropertiesMax || bytes > kUserPropertyBytesMax)
    return reject(v2::MESSAGE_PROPERTIES_TOO_LARGE,
                  "{} user properties of {} bytes exceed the limit of {} and {} bytes", message.user_properties_size(),
                  bytes, kUserPropertiesMax, kUserPropertyBytesMax);
  for (const v2::Property& property : message.user_properties()) {
    const std::string_view name = property.key();
    if (is_system_property(name))
      return reject(v2::ILLEGAL_MESSAGE_PROPERTY_KEY, "property {} is reserved by RocketMQ", name);
    if (name.empty() || has_control_character(name) || has_control_character(property.value()))
      return reject(v2::ILLEGAL_MESSAGE_PROPERTY_KEY, "property {:?} has no name or contains a control character",
                    name.substr(0, 64));
    append_property(encoded, name, property.value());
  }
  return {};
}

Outcome<std::string> encoded_properties(const v2::Message& message, const Publication& publication) {
  namespace property = wire::property;
  const v2::SystemProperties& system = message.system_properties();
  if (auto valid = check_system_properties(system); !valid) return std::unexpected(valid.error());
  std::string encoded;
  encoded.reserve(160);
  if (auto appended = append_user_properties(message, encoded); !appended) return std::unexpected(appended.error());
  append_property(encoded, property::kUniqueKey, system.message_id());
  append_property(encoded, property::kTags, system.tag());
  append_property(encoded, property::kKeys, fmt::to_string(fmt::join(system.keys(), " ")));
  append_property(encoded, property::kShardingKey, system.message_group());
  append_property(encoded, kBornHostProperty, system.born_host());
  append_property(encoded, kTraceContextProperty, system.trace_context());
  if (publication.type == v2::DELAY)
    append_property(encoded, property::kTimerDeliverMs, std::to_string(to_ms(system.delivery_timestamp())));
  append_property(encoded, property::kLiteTopic, system.lite_topic());
  if (publication.type == v2::PRIORITY)
    append_property(encoded, property::kPriority, std::to_string(system.priority()));
  if (publication.type == v2::TRANSACTION) {
    append_property(encoded, property::kTransactionPrepared, "true");
    append_property(encoded, property::kProducerGroup, publication.topic);
    if (const std::int64_t seconds = to_ms(system.orphaned_transaction_recovery_duration()) / 1'000; seconds > 0)
      append_property(encoded, kCheckImmunityProperty, std::to_string(seconds));
  }
  if (encoded.size() > wire::kPropertiesBytesMax - kBrokerPropertyBytes)
    return reject(v2::MESSAGE_PROPERTIES_TOO_LARGE, "the tag, keys and properties have {} bytes; the limit is {}",
                  encoded.size(), wire::kPropertiesBytesMax - kBrokerPropertyBytes);
  return encoded;
}

// Clients that state GZIP send a zlib stream. It is stored plain, so that every client can read it.
Outcome<std::string> take_body(v2::Message& message, std::size_t bytes_max) {
  if (message.body().size() > bytes_max)
    return reject(v2::MESSAGE_BODY_TOO_LARGE, "the body has {} bytes; the limit is {}", message.body().size(),
                  bytes_max);
  if (message.system_properties().body_encoding() != v2::GZIP) return std::move(*message.mutable_body());
  if (message.body().starts_with("\x1f\x8b"))
    return reject(v2::NOT_IMPLEMENTED, "gzip bodies are not supported: send the body plain, or as a zlib stream");
  auto plain = wire::decompress(wire::Compression::zlib, message.body(), bytes_max);
  if (plain) return std::move(*plain);
  return reject(plain.error().code == Errc::resource_exhausted ? v2::MESSAGE_BODY_TOO_LARGE : v2::MESSAGE_CORRUPTED,
                "cannot decompress the body: {}", plain.error().message);
}

Outcome<void> add_to_batch(Publication& batch, v2::Message& message, std::size_t bytes_max) {
  const auto type = type_to_send(message.system_properties());
  if (!type) return std::unexpected(type.error());
  if (*type != v2::NORMAL && *type != v2::FIFO)
    return reject(v2::NOT_IMPLEMENTED, "{} messages cannot be batched: send one per call", v2::MessageType_Name(*type));
  if (message.system_properties().message_group() != batch.message_group)
    return reject(v2::MESSAGE_PROPERTY_CONFLICT_WITH_TYPE, "the messages of a batch must have the same message group");
  const auto properties = encoded_properties(message, batch);
  if (!properties) return std::unexpected(properties.error());
  const auto body = take_body(message, bytes_max);
  if (!body) return std::unexpected(body.error());
  if (!wire::encode_batch_entry({.body = *body, .properties = *properties}, batch.body) ||
      batch.body.size() > bytes_max)
    return reject(v2::MESSAGE_BODY_TOO_LARGE, "the batch exceeds {} bytes, properties included", bytes_max);
  return {};
}

Outcome<void> add_only_message(Publication& publication, v2::Message& message, std::size_t bytes_max) {
  auto properties = encoded_properties(message, publication);
  if (!properties) return std::unexpected(properties.error());
  auto body = take_body(message, bytes_max);
  if (!body) return std::unexpected(body.error());
  publication.properties = std::move(*properties);
  publication.has_empty_body = body->empty();
  publication.body = std::move(*body);
  return {};
}

}  // namespace

Outcome<Publication> publication_of(v2::SendMessageRequest& request, std::string topic, std::size_t body_bytes_max,
                                    std::int64_t now_ms) {
  if (queueing::is_system_topic(topic)) return reject(v2::ILLEGAL_TOPIC, "{} is a system topic", topic);
  if (request.messages_size() > kBatchMessagesMax)
    return reject(v2::BAD_REQUEST, "a batch has at most {} messages", kBatchMessagesMax);
  const v2::Message& first = request.messages(0);
  const v2::SystemProperties& system = first.system_properties();
  const auto type = type_to_send(system);
  if (!type) return std::unexpected(type.error());
  Publication publication{.topic = std::move(topic),
                          .type = *type,
                          .message_group = system.message_group(),
                          .lite_topic = system.lite_topic(),
                          .born_ms = system.has_born_timestamp() ? to_ms(system.born_timestamp()) : now_ms};
  // The proxy's balancer looks for the message group in the header, also of a batch.
  if (request.messages_size() > 1 && !has_separator(publication.message_group))
    append_property(publication.properties, wire::property::kShardingKey, publication.message_group);
  const auto add = request.messages_size() == 1 ? add_only_message : add_to_batch;
  for (v2::Message& message : *request.mutable_messages()) {
    if (message.topic().name() != first.topic().name() ||
        message.topic().resource_namespace() != first.topic().resource_namespace())
      return reject(v2::ILLEGAL_TOPIC, "the messages of a batch must have the same topic");
    if (auto added = add(publication, message, body_bytes_max); !added) return std::unexpected(added.error());
    publication.message_ids.push_back(message.system_properties().message_id());
  }
  return publication;
}

wire::Command take_send_request(Publication& publication, const QueueChoice& queue) {
  const bool is_batch = publication.message_ids.size() > 1;
  wire::SendMessageRequestHeaderV2 header;
  header.producer_group = publication.topic;
  header.topic = publication.topic;
  header.default_topic = wire::kAutoCreateTopic;
  header.default_topic_queue_nums = kNewTopicQueues;
  header.queue_id = queue.id;
  header.sys_flag = publication.type == v2::TRANSACTION ? wire::sys_flag::kTransactionPrepared : 0;
  header.born_timestamp_ms = publication.born_ms;
  header.properties = std::move(publication.properties);
  header.reconsume_times = 0;
  header.batch = is_batch;
  header.broker_name = queue.broker;
  wire::Command request =
      wire::make_request(is_batch ? wire::request_code::kSendBatchMessage : wire::request_code::kSendMessageV2, header);
  request.body = std::move(publication.body);
  return request;
}

Outcome<v2::SendMessageResponse> send_response(const Publication& publication, const std::string& broker,
                                               const wire::Command& response) {
  if (response.code != wire::response_code::kSuccess) {
    Failure failure = failure_of(response);
    if (failure.code == v2::BAD_REQUEST && publication.type == v2::DELAY) failure.code = v2::ILLEGAL_DELIVERY_TIME;
    // Apache's brokers fail with an exception.
    if (publication.has_empty_body && response.remark.contains("NullPointerException"))
      return reject(v2::MESSAGE_BODY_EMPTY, "message body cannot be empty");
    return std::unexpected(std::move(failure));
  }
  const auto header = wire::decode_header<wire::SendMessageResponseHeader>(response.fields);
  if (!header) return reject(v2::INTERNAL_SERVER_ERROR, "broker {}: {}", broker, header.error().message);
  v2::SendMessageResponse result;
  set_ok(*result.mutable_status());
  std::int64_t offset = header->queue_offset;
  for (const std::string& id : publication.message_ids) {
    v2::SendResultEntry& entry = *result.add_entries();
    set_ok(*entry.mutable_status());
    entry.set_message_id(id);
    entry.set_offset(offset++);
    if (header->recall_handle) entry.set_recall_handle(*header->recall_handle);
  }
  if (publication.type != v2::TRANSACTION) return result;
  const auto stored = wire::decode_offset_message_id(header->msg_id);
  if (!stored) return reject(v2::INTERNAL_SERVER_ERROR, "broker {}: {}", broker, stored.error().message);
  result.mutable_entries(0)->set_transaction_id(
      encode_transaction_id({header->queue_offset, stored->physical_offset, broker}));
  return result;
}

}  // namespace gantry::messaging
