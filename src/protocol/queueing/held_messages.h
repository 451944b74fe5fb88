// The messages that one POP consumer has received and not acknowledged. Apache's brokers do not report them, so a proxy
// does, in its response to GET_CONSUMER_RUNNING_INFO.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "wire/bodies/message_queue.h"
#include "wire/pop_receipt.h"

namespace gantry::queueing {

// As a field of the request, it asks for nothing else. As a property of the response, it holds encode_held().
inline constexpr const char* kHeldField = "gantryHeld";
// A property of the response if it covers only the broker that it names. The consumer has a connection for each broker.
inline constexpr const char* kHeldBrokerField = "gantryHeldBroker";
// A field of the request: a proxy also reports the other members of the group that it serves, up to the limit. Each gets
// a property whose name is the prefix and its ID. Older proxies ignore the field.
inline constexpr const char* kHeldGroupField = "gantryHeldGroup";
inline constexpr const char* kHeldMemberPrefix = "gantryHeld:";
inline constexpr std::size_t kHeldGroupBytesMax = 1 << 20;

struct HeldInQueue {
  std::int64_t unordered = 0;  // The group's committed offset has passed them.
  std::int64_t ordered = 0;    // It has not.
  std::int64_t retried = 0;    // From the POP retry topic, whose offset has passed them.
  std::int64_t oldest_ms = 0;  // The age of the oldest unordered one.

  void add(const wire::PopReceipt& receipt, std::int64_t age_ms);
  void add(const HeldInQueue& other);
  bool operator==(const HeldInQueue&) const = default;
};
using HeldMessages = std::map<wire::MessageQueue, HeldInQueue>;  // Under the topic that the consumer subscribes to.

std::string encode_held(const HeldMessages& held);
std::optional<HeldMessages> decode_held(std::string_view text);  // Empty if it is malformed.

}  // namespace gantry::queueing
