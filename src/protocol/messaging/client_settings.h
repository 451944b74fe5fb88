// The settings that the server dictates to a client over its Telemetry stream.
#pragma once

#include <cstddef>

#include "messaging/status.h"
#include "wire/bodies/subscription_group.h"

namespace gantry::messaging {

inline constexpr std::int32_t kReceiveBatchMax = 32;  // The brokers' limit for one POP.
inline constexpr std::int64_t kReceiveWaitMsMax = 20'000;

constexpr bool is_simple_consumer(v2::ClientType type) {
  return type == v2::SIMPLE_CONSUMER || type == v2::LITE_SIMPLE_CONSUMER;
}
constexpr bool is_lite_consumer(v2::ClientType type) {
  return type == v2::LITE_PUSH_CONSUMER || type == v2::LITE_SIMPLE_CONSUMER;
}

// Deliveries of a message before it becomes a dead letter.
std::int32_t attempts_of(const wire::SubscriptionGroupConfig& group);

// Each returns what the client sent, with the server's part filled in.
v2::Settings producer_settings(v2::Settings settings, std::size_t body_bytes_max);
v2::Settings consumer_settings(v2::Settings settings, const wire::SubscriptionGroupConfig& group);

// How long a receive may wait for messages. It leaves time to respond before the call's deadline, which is `left_ms`
// away. `requested_ms` is empty for clients that state only a deadline.
std::int64_t receive_wait_ms(std::optional<std::int64_t> requested_ms, std::optional<std::int64_t> left_ms);

}  // namespace gantry::messaging
