#include "cli/values.h"

#include <absl/time/civil_time.h>
#include <absl/time/time.h>

#include <ctime>
#include <optional>

#include "base/duration.h"
#include "base/parse_number.h"
#include "base/rfc3339.h"
#include "net/text_file.h"
#include "queueing/topic_names.h"
#include "yaml/kubectl_yaml.h"

namespace gantry::cli {

namespace {

// The first moment at which the local clock shows `civil`; nullopt if the clock skips it. Abseil's local zone would
// read a POSIX value of TZ, such as CST-8, as UTC.
std::optional<std::int64_t> local_time_ms(absl::CivilSecond civil) {
  const absl::TimeZone utc = absl::UTCTimeZone();
  const std::tm shown = absl::ToTM(absl::FromCivil(civil, utc), utc);
  std::optional<std::int64_t> first_ms;
  for (const int is_summer : {0, 1}) {
    std::tm date = shown;
    date.tm_isdst = is_summer;
    const std::int64_t time_ms = std::int64_t{std::mktime(&date)} * 1000;
    const bool is_unchanged = absl::ToCivilSecond(absl::FromTM(date, utc), utc) == civil;
    if (is_unchanged) first_ms = std::min(time_ms, first_ms.value_or(time_ms));
  }
  return first_ms;
}

std::optional<std::int64_t> parse_date_ms(const std::string& text) {
  if (const auto time_ms = parse_rfc3339_ms(text)) return time_ms;
  if (absl::CivilSecond civil; absl::ParseCivilTime(text, &civil)) return local_time_ms(civil);
  return std::nullopt;
}

CLI::Option* add_name(CLI::App& command, const std::string& name, std::string& value, const std::string& description,
                      std::string_view noun, bool (*is_valid)(std::string_view), int characters_max) {
  return command.add_option(name, value, description)->check([=](const std::string& text) -> std::string {
    if (is_valid(text)) return "";
    return fmt::format("\"{}\" is no {}: letters, digits, '-', '_', '%' and '|', at most {}", text, noun,
                       characters_max);
  });
}

}  // namespace

Result<std::chrono::microseconds> parse_duration(std::string_view text) {
  const auto duration = parse_duration_ns(text).transform([](auto ns) { return std::chrono::nanoseconds(ns); });
  if (!duration || *duration > std::chrono::days(365))
    return fail(Errc::invalid_argument, "expected a duration such as 5ms, 2s or 1m30s, got \"{}\"", text);
  return std::chrono::floor<std::chrono::microseconds>(*duration);
}

Result<std::int64_t> parse_time(std::string_view text, std::int64_t now_ms) {
  if (text == "now" || text == "latest") return -1;
  if (text == "earliest") return 0;
  if (text.starts_with('-')) {
    auto ago = parse_duration(text.substr(1));
    if (ago) return now_ms - ago->count() / 1000;
  }
  const auto number = parse_number<std::int64_t>(text);
  constexpr std::int64_t kYear2001Ms = 978'307'200'000;
  if (number && *number > 0 && *number < kYear2001Ms) {
    return fail(Errc::invalid_argument, "{} ms is in the year {}: Unix time in ms has 13 digits today{}", *number,
                1970 + *number / (365LL * 24 * 3600 * 1000),
                *number >= kYear2001Ms / 1000 ? "; this may be in seconds" : "");
  }
  const std::optional<std::int64_t> time_ms = number ? number : parse_date_ms(std::string(text));
  if (time_ms.value_or(-1) < 0) {
    return fail(Errc::invalid_argument,
                "expected now, earliest, an existing time such as 2026-01-31T12:00:00Z, -10m, or Unix ms, got \"{}\"",
                text);
  }
  if (*time_ms > now_ms) {
    return fail(Errc::invalid_argument, "{} is in the future: check its time zone, or use latest to skip all messages",
                text);
  }
  return *time_ms;
}

CLI::Option* add_count(CLI::App& command, const std::string& name, std::uint64_t& value,
                       const std::string& description) {
  return command
      .add_option_function<std::string>(
          name,
          [&value, name](const std::string& text) {
            const auto number = parse_number<std::uint64_t>(text);
            if (number.value_or(0) == 0)
              throw CLI::ValidationError(name, fmt::format("expected a whole number of at least 1, got \"{}\"", text));
            value = *number;
          },
          description)
      ->type_name("COUNT");
}

std::string check_file_name(const std::string& text) {
  return text.empty() ? "the name of a file is expected, got nothing (a variable that is not set?)" : "";
}

CLI::Option* add_file(CLI::App& command, const std::string& name, std::string& value, const std::string& description) {
  return command.add_option(name, value, description)->check(check_file_name);
}

// A container's user may not be allowed to open /dev/stdin.
Result<std::string> read_file_or_input(const std::string& name) {
  constexpr std::size_t kInputBytesMax = yaml::kManifestLimits.text_bytes_max;
  if (name != "-") return net::read_text_file(name, kInputBytesMax);
  std::string text;
  std::array<char, 4'096> chunk{};
  while (const std::size_t count = std::fread(chunk.data(), 1, chunk.size(), stdin)) {
    text.append(chunk.data(), count);
    if (text.size() > kInputBytesMax)
      return fail(Errc::invalid_argument, "standard input: has more than {} bytes", kInputBytesMax);
  }
  if (std::ferror(stdin) != 0) return fail(Errc::invalid_argument, "standard input: cannot be read");
  return text;
}

CLI::Option* add_duration(CLI::App& command, const std::string& name, std::chrono::microseconds& value,
                          const std::string& description) {
  return command
      .add_option_function<std::string>(
          name,
          [&value, name](const std::string& text) {
            auto parsed = parse_duration(text);
            if (!parsed) throw CLI::ValidationError(name, parsed.error().message);
            value = *parsed;
          },
          description)
      ->type_name("DURATION");
}

CLI::Option* add_topic(CLI::App& command, const std::string& name, std::string& value, const std::string& description) {
  return add_name(command, name, value, description, "topic", queueing::is_valid_topic, 127);
}

CLI::Option* add_group(CLI::App& command, const std::string& name, std::string& value, const std::string& description) {
  return add_name(command, name, value, description, "group", queueing::is_valid_group, 255);
}

}  // namespace gantry::cli
