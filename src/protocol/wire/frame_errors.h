// The failures to read a frame. A connection reports them to its calls under other codes, so their phrases are constants.
#pragma once

#include <string_view>

#include "base/error.h"

namespace gantry::wire {

inline constexpr std::string_view kUnreadableFrame = "unreadable frame", kOverLimit = "bytes is over the limit of";

inline bool is_unreadable_frame(const Error& error) { return error.message.contains(kUnreadableFrame); }
inline bool is_oversized_frame(const Error& error) { return error.message.contains(kOverLimit); }

}  // namespace gantry::wire
