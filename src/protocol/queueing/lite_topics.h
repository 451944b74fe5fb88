// Lite topics: ordered streams inside a parent topic, each stored in a light queue. Also the attributes of topics and
// groups that configure them. Rule: org.apache.rocketmq.common.lite.LiteUtil and SubscriptionGroupAttributes.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

namespace gantry::queueing {

inline constexpr std::size_t kLiteTopicBytesMax = 64;
inline constexpr std::string_view kLiteQueuePrefix = "%LMQ%$";

constexpr bool is_valid_lite_topic(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
  };
  return !name.empty() && name.size() <= kLiteTopicBytesMax && std::ranges::all_of(name, is_allowed);
}

// "%LMQ%$PARENT$LITE". With an empty `lite_topic`, it is the prefix of all queues of the parent.
inline std::string lite_queue(std::string_view parent, std::string_view lite_topic) {
  return std::string(kLiteQueuePrefix).append(parent).append(1, '$').append(lite_topic);
}

constexpr bool is_lite_queue(std::string_view name) { return name.starts_with(kLiteQueuePrefix); }

// Any other topic is its own parent.
constexpr std::string_view parent_of_lite_queue(std::string_view name) {
  if (!is_lite_queue(name)) return name;
  name.remove_prefix(kLiteQueuePrefix.size());
  return name.substr(0, name.find('$'));
}

constexpr std::string_view lite_topic_of_queue(std::string_view name) { return name.substr(name.rfind('$') + 1); }

namespace attribute {
// Of a topic.
inline constexpr const char* kMessageType = "message.type";
inline constexpr const char* kLiteExpirationMinutes = "lite.topic.expiration";
// Of a group.
inline constexpr const char* kLiteParent = "lite.bind.topic";
inline constexpr const char* kLiteModel = "lite.sub.model";        // Shared or Exclusive.
inline constexpr const char* kLiteWildcard = "lite.sub.wildcard";  // With any value, it reads all lite topics.
inline constexpr const char* kLiteQuota = "lite.sub.client.quota";
inline constexpr const char* kLiteRewindsOnTakeover = "lite.sub.reset.offset.exclusive";
inline constexpr const char* kLiteRewindsOnUnsubscribe = "lite.sub.reset.offset.unsubscribe";
inline constexpr const char* kPriorityPercent = "priority.factor";
}  // namespace attribute

// The values of kMessageType that users can choose.
inline constexpr std::array<const char*, 7> kMessageTypes{"NORMAL", "FIFO",     "DELAY", "TRANSACTION",
                                                          "LITE",   "PRIORITY", "MIXED"};

// Empty if it is not set.
inline std::string_view attribute_of(const std::map<std::string, std::string>& attributes, const char* name) {
  if (attributes.empty()) return {};
  const auto found = attributes.find(name);
  return found == attributes.end() ? std::string_view() : found->second;
}

}  // namespace gantry::queueing
