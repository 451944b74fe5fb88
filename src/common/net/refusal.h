// Tells a refused connection from the other failures to connect, which all have the code `unavailable`. A refusal
// proves that the host is up, and that nothing accepts connections on the port.
#pragma once

#include <string_view>

#include "base/error.h"

namespace gantry::net {

// Connector gives this reason whatever the system's own text is.
inline constexpr std::string_view kConnectionRefused = "Connection refused";

inline bool is_refusal(const Error& error) {
  return error.code == Errc::unavailable && error.message.contains(kConnectionRefused);
}

}  // namespace gantry::net
