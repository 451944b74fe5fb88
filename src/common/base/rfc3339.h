// Timestamps in the form of RFC 3339, such as 2030-01-31T12:00:00Z.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gantry {

// Milliseconds since the Unix epoch. The text must have a zone or an offset, and may have a fraction of a second.
std::optional<std::int64_t> parse_rfc3339_ms(std::string_view text);

// In UTC, to the second.
std::string rfc3339_text(std::int64_t unix_ms);

}  // namespace gantry
