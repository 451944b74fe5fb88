#include "timeseries/rates.h"

#include <algorithm>
#include <cmath>
#include <map>

#include "base/duration.h"
#include "base/words.h"
#include "timeseries/cells.h"

namespace gantry::timeseries {
namespace {

constexpr double kGapSteps = 1.75;
constexpr std::size_t kPointsForPattern = 20;
constexpr double kCounterValueMin = 100'000;  // a load this high does not rise without ever falling

struct Steps {
  std::int64_t usual_ms = 0;  // the median; 0 if there is only one point
  bool regular = false;       // four in five intervals are within 10 % of it
};

Steps steps_of(const std::vector<Point>& points) {
  if (points.size() < 2) return {};
  std::vector<std::int64_t> steps;
  steps.reserve(points.size());
  for (std::size_t i = 1; i < points.size(); ++i) steps.push_back(points[i].at_ms - points[i - 1].at_ms);
  const auto middle = steps.begin() + std::ssize(steps) / 2 - (steps.size() % 2 == 0 ? 1 : 0);
  std::ranges::nth_element(steps, middle);
  const auto usual =
      std::ranges::count_if(steps, [&](std::int64_t ms) { return std::abs(ms - *middle) * 10 <= *middle; });
  return {*middle, usual * 5 >= std::ssize(steps) * 4};
}

double seconds_of(std::int64_t ms) { return static_cast<double>(ms) / 1'000; }

void fill_missing_rates(Series& series) {
  const auto first = std::ranges::find_if(series.points, [](const Point& point) { return point.value.has_value(); });
  double last = first == series.points.end() ? 0 : *first->value;
  std::int64_t missing = 0;
  for (Point& point : series.points) {
    if (!point.value) ++missing;
    last = point.value.value_or(last);
    point.value = last;
  }
  if (missing > 0) series.notes.push_back(plural(missing, "sample") + " without a value: the previous rate continues");
}

void note_gaps(Series& series, std::int64_t step_ms) {
  std::int64_t gaps = 0, longest_ms = 0, longest_at_ms = 0;
  for (std::size_t i = 1; i < series.points.size(); ++i) {
    const std::int64_t ms = series.points[i].at_ms - series.points[i - 1].at_ms;
    if (static_cast<double>(ms) < kGapSteps * static_cast<double>(step_ms)) continue;
    ++gaps;
    if (ms > longest_ms) longest_at_ms = series.points[i - 1].at_ms;
    longest_ms = std::max(longest_ms, ms);
  }
  if (gaps == 0) return;
  series.notes.push_back(fmt::format(
      "{} without samples, the longest of {} at {} from the start: the previous rate continues", plural(gaps, "gap"),
      duration_text(seconds_of(longest_ms)), duration_text(seconds_of(longest_at_ms))));
}

// A counter may pause, and may be reset once in a while.
bool rises_like_counter(const std::vector<Point>& points) {
  std::size_t rises = 0, falls = 0;
  for (std::size_t i = 1; i < points.size(); ++i) {
    rises += points[i].value > points[i - 1].value ? 1 : 0;
    falls += points[i].value < points[i - 1].value ? 1 : 0;
  }
  return points.size() >= kPointsForPattern && 2 * rises > points.size() && falls * 200 <= points.size();
}

Result<void> check_unit(Series& series, const RawSeries& raw, const Steps& steps) {
  const Unit& unit = raw.unit;
  if (unit.origin == Unit::Origin::option) return {};
  const auto refuse = [&](std::string_view cause) {
    return fail(Errc::invalid_argument, "{} {}, or --load-unit per-second if the values are rates",
                raw.name.empty() ? "the series" : quote_cell(raw.name), cause);
  };
  const bool named_rate = unit.kind == Unit::Kind::rate && unit.origin != Unit::Origin::assumed;
  const bool rises = rises_like_counter(series.points);
  if (unit.kind == Unit::Kind::counter) return refuse("is a counter; query its rate(), or pass --load-unit counter");
  if (rises && !named_rate && series.points.back().value >= kCounterValueMin)
    return refuse("only rises, so it is a counter; query its rate(), or pass --load-unit counter");
  if (unit.kind == Unit::Kind::other)
    return refuse("is not a number of messages; pass --load-unit events if each row is one message");
  if (unit.kind == Unit::Kind::unclear)
    return refuse("counts over a period that its name does not give; pass --load-unit per-row or per-minute");
  if (unit.origin == Unit::Origin::assumed && steps.usual_ms > 0 && steps.usual_ms < 1'000)
    return refuse("has several rows a second; pass --load-unit events if each row is one message");
  if (rises) series.notes.emplace_back("the values only rise; if they are a counter, pass --load-unit counter");
  return {};
}

// After a reset, the counter has counted from 0. A smaller fall is a series that left a sum.
void differentiate(std::vector<Point>& points) {
  for (std::size_t i = 0; i + 1 < points.size(); ++i) {
    const double now = *points[i].value, next = *points[i + 1].value;
    points[i].value = (next >= now ? next - now : next) / seconds_of(points[i + 1].at_ms - points[i].at_ms);
    if (next < now && next > now / 2) points[i].value.reset();
  }
  points.back().value = points[points.size() - 2].value.value_or(0);
}

void divide_by_intervals(std::vector<Point>& points, const Steps& steps) {
  for (std::size_t i = 0; i < points.size(); ++i) {
    const bool by_step = steps.regular || i + 1 == points.size();
    if (points[i].value)
      *points[i].value /= seconds_of(by_step ? steps.usual_ms : points[i + 1].at_ms - points[i].at_ms);
  }
}

std::string unit_note(const Unit& unit, const Steps& steps) {
  if (unit.origin == Unit::Origin::cells) return "reading the values in the units of their cells";
  if (unit.origin == Unit::Origin::assumed)
    return "no unit is named, so assuming messages per second; if they are counts, pass --load-unit per-row";
  if (unit.kind == Unit::Kind::counter) return "reading the values as a counter of messages";
  const std::string period = unit.kind == Unit::Kind::rate ? period_text(unit.period_s)
                             : steps.regular ? fmt::format("row (one per {})", period_text(seconds_of(steps.usual_ms)))
                                             : "row";
  return fmt::format("reading the values as messages per {}{}", period,
                     unit.origin == Unit::Origin::name ? "; --load-unit overrides this" : "");
}

}  // namespace

Result<Series> to_rates(Series series, const RawSeries& raw) {
  const Unit& unit = raw.unit;
  std::vector<Point>& points = series.points;
  if (unit.kind == Unit::Kind::counter) std::erase_if(points, [](const Point& point) { return !point.value; });
  const Steps steps = steps_of(points);
  if (auto valid = check_unit(series, raw, steps); !valid) return std::unexpected(valid.error());
  if (unit.kind != Unit::Kind::rate && points.size() < 2)
    return fail(Errc::invalid_argument, "one count gives no rate; add a row, or pass --load-unit per-minute");
  series.notes.push_back(unit_note(unit, steps));
  if (unit.kind == Unit::Kind::counter) {
    differentiate(points);
    if (points.front().at_ms > 0) points.insert(points.begin(), Point{});
  } else if (unit.kind == Unit::Kind::per_row) {
    divide_by_intervals(points, steps);
  }
  for (Point& point : points) {
    if (point.value) point.value = std::min(kValueMax, *point.value / unit.period_s);
  }
  fill_missing_rates(series);
  const bool expects_steps = raw.has_steps || (steps.regular && points.size() >= 6);
  if (expects_steps && unit.kind != Unit::Kind::counter) note_gaps(series, steps.usual_ms);
  return series;
}

Result<Series> count_events(const std::vector<RawPoint>& rows) {
  const double start_s = std::ranges::min(rows, {}, &RawPoint::time_s).time_s;
  std::map<std::int64_t, double> counts;
  for (const RawPoint& row : rows) {
    if (!((row.time_s - start_s + 1) * 1'000 <= kSpanMaxMs))
      return fail(Errc::invalid_argument, "line {}: the time is more than a year from the first one", row.position);
    const auto second = static_cast<std::int64_t>(row.time_s - start_s + 1e-6);
    ++counts[second];
    counts.try_emplace(second + 1, 0);
  }
  Series series{.notes = {fmt::format("counting {} as one message each", plural(std::ssize(rows), "row"))}};
  for (const auto& [second, count] : counts) series.points.push_back({second * 1'000, count});
  return series;
}

Series sum_series(const std::vector<Series>& parts, const std::vector<std::int64_t>& starts_ms) {
  std::int64_t end_ms = 0;
  for (std::size_t i = 0; i < parts.size(); ++i) end_ms = std::max(end_ms, starts_ms[i] + parts[i].points.back().at_ms);
  Series sum;
  std::map<std::int64_t, double> changes;
  std::int64_t partial = 0;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    double last = 0;
    for (const Point& point : parts[i].points) {
      changes[starts_ms[i] + point.at_ms] += *point.value - last;
      last = *point.value;
    }
    const std::int64_t step_ms = steps_of(parts[i].points).usual_ms;
    const std::int64_t over_ms = starts_ms[i] + parts[i].points.back().at_ms + std::max<std::int64_t>(1, step_ms);
    if (over_ms <= end_ms) changes[over_ms] -= last;
    if (over_ms <= end_ms || starts_ms[i] >= std::max<std::int64_t>(1, step_ms)) ++partial;
    for (const std::string& note : parts[i].notes) {
      if (sum.notes.size() < 10 && std::ranges::find(sum.notes, note) == sum.notes.end()) sum.notes.push_back(note);
    }
  }
  double total = 0;
  for (const auto& [at_ms, change] : changes) {
    total += change;
    sum.points.push_back({at_ms, total < 1e-9 ? 0 : std::min(total, kValueMax)});
  }
  sum.notes.push_back(fmt::format("adding up {} series", parts.size()));
  if (partial > 0)
    sum.notes.back() += fmt::format("; {} of them start late or end early, and count as 0 there", partial);
  return sum;
}

}  // namespace gantry::timeseries
