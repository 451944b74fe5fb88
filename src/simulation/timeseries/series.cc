#include "timeseries/series.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "base/text_encoding.h"
#include "base/words.h"
#include "timeseries/rates.h"

namespace gantry::timeseries {
namespace {

std::optional<std::string_view> compression_of(std::string_view bytes) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 4> kSignatures = {
      {{"\x1F\x8B", "gzip"}, {"\x28\xB5\x2F\xFD", "zstd"}, {"\xFD\x37zXZ", "xz"}, {"\x04\x22\x4D\x18", "lz4"}}};
  for (const auto& [signature, name] : kSignatures) {
    if (bytes.starts_with(signature)) return name;
  }
  if (bytes.starts_with("BZh") && bytes.size() > 4 && bytes.substr(4).starts_with("1AY&SY")) return "bzip2";
  return std::nullopt;
}

// Leaves the oldest point of `raw` first.
Result<Series> to_series(std::vector<RawPoint>& raw, std::string_view position_name) {
  if (raw.size() > kPointsMax)
    return fail(Errc::invalid_argument, "more than {} samples; use a larger step", kPointsMax);
  if (std::ranges::none_of(raw, [](const RawPoint& point) { return point.value.has_value(); }))
    return fail(Errc::invalid_argument, "the file has no values");
  if (std::ranges::is_sorted(raw, std::greater(), &RawPoint::time_s)) std::ranges::reverse(raw);
  Series series;
  std::int64_t repeated = 0;
  for (const RawPoint& point : raw) {
    const auto reject = [&](std::string_view cause) {
      return fail(Errc::invalid_argument, "{} {}: {}", position_name, point.position, cause);
    };
    if (point.value && !(*point.value >= 0 && *point.value <= kValueMax))
      return reject(fmt::format("expected a value from 0 to 1e12, got {}", *point.value));
    const double offset_ms = (point.time_s - raw.front().time_s) * 1'000;
    if (!(std::abs(offset_ms) <= kSpanMaxMs)) return reject("the time is more than a year from the first one");
    const std::int64_t at_ms = std::llround(offset_ms);
    if (!series.points.empty() && series.points.back() == Point{at_ms, point.value}) {
      ++repeated;
      continue;
    }
    if (!series.points.empty() && at_ms == series.points.back().at_ms) {
      return reject(
          "the time is repeated with another value; export one series, with seconds in its times, or pass --load-unit "
          "events if each row is one message");
    }
    if (!series.points.empty() && at_ms < series.points.back().at_ms)
      return reject("the time goes backwards; sort the rows, and export dates in UTC");
    series.points.push_back({at_ms, point.value});
  }
  // Rows that mostly repeat are messages, or have lost the seconds of their times.
  if (repeated > 1 && 2 * repeated >= std::ssize(series.points)) {
    return fail(Errc::invalid_argument,
                "{} rows repeat the one before; export times with seconds, or pass --load-unit events if each row is "
                "one message",
                repeated);
  }
  if (repeated > 0)
    series.notes.push_back(fmt::format("dropped {} with the same time and value", plural(repeated, "repeated row")));
  return series;
}

Result<Series> to_one_series(std::vector<RawSeries> all, const ReadOptions& options, std::string_view position_name) {
  std::vector<Series> parts;
  for (RawSeries& raw : all) {
    if (raw.unit.kind == Unit::Kind::events) return count_events(raw.points);
    auto series = to_series(raw.points, position_name);
    if (series && options.quantity == Quantity::rate) series = to_rates(std::move(*series), raw);
    if (!series || all.size() == 1) return series;
    parts.push_back(std::move(*series));
    raw.points = {raw.points.front()};
  }
  double origin_s = all.front().points.front().time_s;
  for (const RawSeries& raw : all) origin_s = std::min(origin_s, raw.points.front().time_s);
  std::vector<std::int64_t> starts_ms;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const double start_ms = (all[i].points.front().time_s - origin_s) * 1'000;
    if (!(start_ms + static_cast<double>(parts[i].points.back().at_ms) <= kSpanMaxMs))
      return fail(Errc::invalid_argument, "the series span more than a year");
    starts_ms.push_back(std::llround(start_ms));
  }
  return sum_series(parts, starts_ms);
}

}  // namespace

Result<Series> read_series(std::string_view bytes, const ReadOptions& options) {
  if (bytes.starts_with("PK\x03\x04"))
    return fail(Errc::invalid_argument, "this is a workbook or archive; save it as CSV");
  if (const auto format = compression_of(bytes))
    return fail(Errc::invalid_argument, "the file is compressed with {}; decompress it first", *format);
  const std::string text = decode_text(bytes);
  const std::size_t start = text.find_first_not_of(" \t\r\n");
  if (start == std::string::npos) return fail(Errc::invalid_argument, "the file is empty");
  const bool is_json = text[start] == '{' || text[start] == '[';
  auto all = is_json ? read_json_series(text, options) : read_csv_series(text, options);
  if (!all) return std::unexpected(all.error());
  return to_one_series(std::move(*all), options, is_json ? "sample" : "line");
}

}  // namespace gantry::timeseries
