// The limit on the users of one source. A user is a combination of cluster and credentials, with its own connections.
#pragma once

#include <string_view>

#include "base/error.h"
#include "net/memory_limit.h"

namespace gantry::triggers {

inline constexpr std::size_t kUsersMax = 2'000;  // however much memory there is

// The error for a new user, while `users` are served. `system` is "Kafka" or "RocketMQ".
inline std::unexpected<Error> no_room_for_user(std::string_view system, std::size_t users) {
  return fail(Errc::resource_exhausted,
              "no room for another {} user (a cluster with its credentials) beside the {} in use; {}", system, users,
              users >= kUsersMax ? "install a second scaler" : net::memory_limit_advice());
}

}  // namespace gantry::triggers
