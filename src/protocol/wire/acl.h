// The requests that manage ACL 2.0 users and policies. Rule: org.apache.rocketmq.remoting.protocol.RequestCode.
#pragma once

#include <cstdint>
#include <string_view>

namespace gantry::wire {

namespace request_code {
inline constexpr std::int32_t kAuthCreateUser = 3001;  // The first of the ten.
inline constexpr std::int32_t kAuthGetUser = 3004;
inline constexpr std::int32_t kAuthListUser = 3005;
inline constexpr std::int32_t kAuthGetAcl = 3009;
inline constexpr std::int32_t kAuthListAcl = 3010;  // The last.
}  // namespace request_code

// In the remark with which Gantry's broker denies an administrator's request.
inline constexpr std::string_view kMayNotAdminister = "may not administer";

}  // namespace gantry::wire
