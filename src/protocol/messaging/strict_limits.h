// The limits that Apache's proxy has at its default settings, and Gantry only with --grpc-strict.
// Rule: org.apache.rocketmq.proxy.config.ProxyConfig, GrpcValidator and SendMessageActivity.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "messaging/status.h"

namespace gantry::messaging {

inline constexpr std::int64_t kStrictInvisibleMsMin = 10'000;  // Of a receive.

Outcome<void> check_strictly(const v2::Message& message, std::int64_t now_ms);
Outcome<void> check_topic_strictly(std::string_view topic);
Outcome<void> check_group_strictly(std::string_view group);
// `left_ms` is the time until the deadline of a receive.
Outcome<void> check_deadline_strictly(std::optional<std::int64_t> left_ms);

}  // namespace gantry::messaging
