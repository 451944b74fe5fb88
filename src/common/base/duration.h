// Durations as people write them in flags and files, and read them in sentences.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gantry {

// Go's form, such as "1.5s" or "1h30m", which may begin with days: "14d", "1d12h". It has no sign, and is below 100
// years.
std::optional<std::int64_t> parse_duration_ns(std::string_view text);

// "90 s", "30 min", "1.5 h", "7 d"
std::string duration_text(double seconds);

}  // namespace gantry
