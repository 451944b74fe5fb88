#include "messaging/strict_limits.h"

#include <algorithm>

#include "queueing/topic_names.h"
#include "wire/lite.h"

namespace gantry::messaging {
namespace {

// Java also counts U+0080 to U+009F as control characters. The text is valid UTF-8.
bool has_c1_control(std::string_view text) {
  const auto is_c1 = [](unsigned char first, unsigned char second) { return first == 0xc2 && second < 0xa0; };
  return std::ranges::adjacent_find(text, is_c1) != text.end();
}

bool is_unusable_label(std::string_view text) {
  return has_c1_control(text) || (!text.empty() && text.find_first_not_of(' ') == std::string_view::npos);
}

Outcome<void> check_labels(const v2::Message& message) {
  constexpr std::size_t kLabelBytesMax = std::size_t{16} * 1024, kMessageGroupBytesMax = 63;
  const v2::SystemProperties& system = message.system_properties();
  std::size_t bytes = system.tag().size();
  for (const v2::Property& property : message.user_properties()) {
    if (has_c1_control(property.key()) || has_c1_control(property.value()))
      return reject(v2::ILLEGAL_MESSAGE_PROPERTY_KEY, "a property cannot contain control characters");
    // Apache reserves these since 5.5.
    if (property.key() == wire::property::kLiteTopic || property.key() == wire::property::kPriority)
      return reject(v2::ILLEGAL_MESSAGE_PROPERTY_KEY, "property {} is reserved by RocketMQ", property.key());
    bytes += property.key().size() + property.value().size();
  }
  if (is_unusable_label(system.tag()))
    return reject(v2::ILLEGAL_MESSAGE_TAG, "a tag cannot be blank or contain control characters");
  for (const std::string& key : system.keys()) {
    if (is_unusable_label(key))
      return reject(v2::ILLEGAL_MESSAGE_KEY, "a key cannot be blank or contain control characters");
    bytes += key.size();
  }
  if (bytes > kLabelBytesMax)
    return reject(v2::MESSAGE_PROPERTIES_TOO_LARGE, "the tag, keys and properties have {} bytes; the limit is {}",
                  bytes, kLabelBytesMax);
  if (is_unusable_label(system.message_group()) || system.message_group().size() > kMessageGroupBytesMax)
    return reject(v2::ILLEGAL_MESSAGE_GROUP, "a message group has at most {} printable bytes, and is not blank",
                  kMessageGroupBytesMax);
  return {};
}

}  // namespace

Outcome<void> check_strictly(const v2::Message& message, std::int64_t now_ms) {
  constexpr std::int64_t kDelayMsMax = std::int64_t{24} * 3'600'000, kRecoverySecondsMax = 3'600;
  const v2::SystemProperties& system = message.system_properties();
  if (message.body().empty()) return reject(v2::MESSAGE_BODY_EMPTY, "message body cannot be empty");
  if (auto valid = check_labels(message); !valid) return valid;
  if (system.has_delivery_timestamp() && to_ms(system.delivery_timestamp()) - now_ms > kDelayMsMax)
    return reject(v2::ILLEGAL_DELIVERY_TIME, "the delay time is too large: the limit is 24 hours");
  if (system.message_type() == v2::TRANSACTION &&
      system.orphaned_transaction_recovery_duration().seconds() > kRecoverySecondsMax)
    return reject(v2::BAD_REQUEST, "the transaction recovery time is too large: the limit is 1 hour");
  return {};
}

Outcome<void> check_topic_strictly(std::string_view topic) {
  if (queueing::is_system_topic(topic)) return reject(v2::ILLEGAL_TOPIC, "{} is a system topic", topic);
  return {};
}

Outcome<void> check_group_strictly(std::string_view group) {
  constexpr std::size_t kGroupBytesMax = 120;
  if (group.starts_with("CID_RMQ_SYS_")) return reject(v2::ILLEGAL_CONSUMER_GROUP, "{} is a system group", group);
  if (group.size() > kGroupBytesMax)
    return reject(v2::ILLEGAL_CONSUMER_GROUP, "a group's name has at most {} characters", kGroupBytesMax);
  return {};
}

Outcome<void> check_deadline_strictly(std::optional<std::int64_t> left_ms) {
  constexpr std::int64_t kPollMsMin = 5'000;
  if (left_ms.value_or(kPollMsMin) >= kPollMsMin) return {};
  return reject(v2::ILLEGAL_POLLING_TIME,
                "the deadline is {} ms away, and polling needs {} ms: raise the consumer's await duration", *left_ms,
                kPollMsMin);
}

}  // namespace gantry::messaging
