#include "base/rfc3339.h"

#include <absl/time/time.h>

namespace gantry {

std::optional<std::int64_t> parse_rfc3339_ms(std::string_view text) {
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, std::string(text), &time, nullptr)) return std::nullopt;
  return absl::ToUnixMillis(time);
}

std::string rfc3339_text(std::int64_t unix_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixMillis(unix_ms), absl::UTCTimeZone());
}

}  // namespace gantry
