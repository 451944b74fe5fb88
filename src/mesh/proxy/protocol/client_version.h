// Identifies the Java client's release from a request header.
#pragma once

#include <cstdint>

#include "wire/codes.h"
#include "wire/command.h"

namespace gantry::proxy {

inline bool is_java(const wire::Command& request) { return request.language.code == 0; }
inline bool is_java_before(const wire::Command& request, std::int16_t version) {
  return is_java(request) && request.version < version;
}

// Apache's C++ client, which the Python and Node.js clients wrap. Gantry's own tools name the same language.
inline bool is_cpp(const wire::Command& request) {
  return request.language == wire::Language() && request.version != wire::kVersion;
}

// Such a client reconnects after GO_AWAY and repeats the request.
inline bool supports_go_away(const wire::Command& request) {
  return is_java(request) && request.version >= wire::kVersion5_3_2;
}

}  // namespace gantry::proxy
