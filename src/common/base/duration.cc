#include "base/duration.h"

#include <absl/strings/str_replace.h>
#include <absl/time/time.h>
#include <fmt/format.h>

namespace gantry {
namespace {

std::optional<absl::Duration> parse_without_days(std::string_view text) {
  absl::Duration duration;
  if (!absl::ParseDuration(absl::StrReplaceAll(std::string(text), {{"µs", "us"}}), &duration)) return std::nullopt;
  return duration;
}

}  // namespace

std::optional<std::int64_t> parse_duration_ns(std::string_view text) {
  if (text.find_first_of("+-") != std::string_view::npos) return std::nullopt;
  std::optional<absl::Duration> days = absl::ZeroDuration();
  std::string_view rest = text;
  if (const std::size_t unit = text.find('d'); unit != std::string_view::npos) {  // Abseil has no such unit.
    if (text.find_first_not_of("0123456789.") != unit) return std::nullopt;
    days = parse_without_days(std::string(text.substr(0, unit)) + "h").transform([](auto hours) { return hours * 24; });
    rest = unit + 1 < text.size() ? text.substr(unit + 1) : "0s";
  }
  const auto smaller = parse_without_days(rest);
  if (!days || !smaller || *days + *smaller >= absl::Hours(100 * 365 * 24)) return std::nullopt;
  return absl::ToInt64Nanoseconds(*days + *smaller);
}

std::string duration_text(double seconds) {
  if (seconds >= 2 * 86'400) return fmt::format("{:.3g} d", seconds / 86'400);
  if (seconds >= 3'600) return fmt::format("{:.3g} h", seconds / 3'600);
  return seconds >= 300 ? fmt::format("{:.3g} min", seconds / 60) : fmt::format("{:.4g} s", seconds);
}

}  // namespace gantry
