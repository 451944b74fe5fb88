// Prometheus range results, CloudWatch metrics and reports of `gantry up`.
#include <re2/re2.h>

#include <algorithm>
#include <boost/json/stream_parser.hpp>
#include <boost/json/value.hpp>
#include <map>

#include "base/json_members.h"
#include "base/json_text.h"
#include "timeseries/cells.h"
#include "timeseries/formats.h"

namespace gantry::timeseries {
namespace {

namespace json = boost::json;

constexpr std::size_t kJsonValuesMax = 12'000'000;  // 64 MiB of Prometheus' samples have fewer

// A parsed document takes up to 30 times the memory of its text, so its values are counted first.
Result<void> check_json_size(std::string_view text) {
  constexpr std::size_t kDepthMax = 64;  // the parser refuses less
  std::vector<std::size_t> commas(1);    // of each open array or object
  std::size_t values = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < text.size() && commas.size() < kDepthMax; ++i) {
    const char c = text[i];
    if (c == '"') in_string = !in_string;
    if (in_string && c == '\\') ++i;
    if (in_string) continue;
    if (c == '[' || c == '{') commas.push_back(0);
    if ((c == ']' || c == '}') && commas.size() > 1) commas.pop_back();
    if (c == ',' && ++commas.back() >= kPointsMax)
      return fail(Errc::invalid_argument, "more than {} samples; use a larger step", kPointsMax);
    if ((c == ',' || c == ':' || c == '[' || c == '{') && ++values > kJsonValuesMax)
      return fail(Errc::invalid_argument, "more than {} values; use sum() in the query, or a larger step",
                  kJsonValuesMax);
  }
  return {};
}

std::optional<double> number_in(const json::value& value) {
  if (value.is_number()) return value.to_number<double>();
  return value.is_string() ? parse_plain_number(value.get_string()) : std::nullopt;
}

Result<RawPoint> json_point(std::size_t position, const json::value& time, const json::value& value) {
  const auto time_s = number_in(time);
  const auto number = number_in(value);
  if (time_s && (number || value.is_null() || value == "NaN")) return RawPoint{position, *time_s, number};
  return fail(Errc::invalid_argument, "sample {}: expected a time in seconds and a number, got {:.40} and {:.40}",
              position, json_text(time), json_text(value));
}

// Matches labels as Prometheus does, such as `{topic="orders", partition=~"1|2"}`. Nothing if it is no such selector.
std::optional<bool> matches_selector(const json::value& labels, const std::string& selector) {
  static const RE2 start(R"(\s*(?:([\w:]*)\s*\{)?)");
  static const RE2 matcher(
      R"re(\s*(\w+)\s*(=~|!~|!=|=)\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s,}"']+))\s*[,}]?\s*)re");
  static const RE2 escape(R"(\\(.))");
  const auto label = [&](std::string_view name) {
    const json::string* value = member_in(labels, name).if_string();
    return value != nullptr ? std::string(*value) : std::string();
  };
  re2::StringPiece rest(selector);
  std::string name, sign, quoted, single_quoted, bare;
  if (selector.empty() || !RE2::Consume(&rest, start, &name)) return std::nullopt;
  bool matches = name.empty() || name == label("__name__");
  while (RE2::Consume(&rest, matcher, &name, &sign, &quoted, &single_quoted, &bare)) {
    RE2::GlobalReplace(&quoted, escape, R"(\1)");
    quoted.append(single_quoted).append(bare);
    const bool equal =
        sign.ends_with('~') ? RE2::FullMatch(label(name), RE2(quoted, RE2::Quiet)) : label(name) == quoted;
    matches = matches && equal != sign.starts_with('!');
  }
  return rest.empty() ? std::optional(matches) : std::nullopt;
}

std::string selector_of(const json::value& series) {
  std::string text;
  if (const json::object* labels = member_in(series, "metric").if_object()) {
    for (const auto& [name, value] : *labels)
      text += fmt::format("{}{}={}", text.empty() ? "" : ",", quote_cell(name).substr(1, quote_cell(name).size() - 2),
                          json_text(value));
  }
  return text;
}

Result<std::vector<const json::value*>> select_series(const json::array& result, const ReadOptions& options) {
  if (result.empty()) return fail(Errc::invalid_argument, "the query matched no series");
  std::vector<const json::value*> matches;
  for (const json::value& series : result) {
    const json::value& labels = member_in(series, "metric");
    if (matches_selector(labels, options.column).value_or(json_text(labels).contains(options.column)))
      matches.push_back(&series);
  }
  if (matches.size() == 1 || (options.sum && !matches.empty())) return matches;
  return fail(Errc::invalid_argument, "expected one series, got {}; {}choose one with --column '{:.200}'",
              matches.size(), matches.empty() || options.quantity == Quantity::lag ? "" : "pass --sum, or ",
              selector_of(matches.empty() ? result.front() : *matches.front()));
}

Result<RawSeries> read_range_series(const json::value& series, const ReadOptions& options) {
  const json::string* label = member_in(member_in(series, "metric"), "__name__").if_string();
  const std::string name = label != nullptr ? std::string(*label) : "";
  Unit unit = unit_of_name(name);
  if (unit.kind == Unit::Kind::per_row && name.ends_with("_count")) unit.kind = Unit::Kind::counter;
  if (options.quantity == Quantity::lag && (name.ends_with("_total") || name.ends_with("_offset")))
    return fail(Errc::invalid_argument, "{} is a counter, not a lag", quote_cell(name));
  const json::array* values = member_in(series, "values").if_array();
  if (values == nullptr) return fail(Errc::invalid_argument, "expected a range result; use /api/v1/query_range");
  std::vector<RawPoint> points;
  for (const json::value& pair : *values) {
    if (!pair.is_array() || pair.get_array().size() != 2)
      return fail(Errc::invalid_argument, "sample {}: expected [time, value]", points.size() + 1);
    const auto point = json_point(points.size() + 1, pair.at(0), pair.at(1));
    if (!point) return std::unexpected(point.error());
    points.push_back(*point);
  }
  return RawSeries{std::move(points), parse_unit(options.unit).value_or(unit), name, true};
}

Result<std::vector<RawSeries>> read_range_result(const json::array& result, const ReadOptions& options) {
  const auto selected = select_series(result, options);
  if (!selected) return std::unexpected(selected.error());
  std::vector<RawSeries> all;
  for (const json::value* one : *selected) {
    auto series = read_range_series(*one, options);
    if (!series) return std::unexpected(series.error());
    all.push_back(std::move(*series));
  }
  return all;
}

// A CloudWatch name such as MessagesInPerSec states its unit in capitalized words.
Unit cloudwatch_unit(std::string label) {
  static const RE2 word_start("([a-z])([A-Z])");
  static const RE2 bytes("(?i)bytes");
  if (RE2::PartialMatch(label, bytes)) return {Unit::Kind::other, 1, Unit::Origin::name};
  RE2::GlobalReplace(&label, word_start, R"(\1 \2)");
  return unit_of_name(label);
}

Result<RawSeries> read_cloudwatch_series(const json::value& result, const ReadOptions& options) {
  const json::array* times = member_in(result, "Timestamps").if_array();
  const json::array* values = member_in(result, "Values").if_array();
  if (times == nullptr || values == nullptr || times->size() != values->size())
    return fail(Errc::invalid_argument, "expected as many Timestamps as Values in each of MetricDataResults");
  Column cells;
  for (const json::value& time : *times)
    cells.push_back({cells.size() + 1, time.is_string() ? std::string(time.get_string())
                                                        : fmt::format("{}", number_in(time).value_or(0))});
  const auto times_s = cells.empty() ? std::vector<double>() : read_times(cells, "", '.', options.date_order);
  if (!times_s) return std::unexpected(in_context("Timestamps", times_s.error()));
  std::vector<RawPoint> points;
  for (std::size_t i = 0; i < values->size(); ++i) {
    const auto point = json_point(i + 1, (*times_s)[i], (*values)[i]);
    if (!point) return std::unexpected(point.error());
    points.push_back(*point);
  }
  const json::string* label = member_in(result, "Label").if_string();
  const std::string name = label != nullptr ? std::string(*label) : "";
  return RawSeries{std::move(points), parse_unit(options.unit).value_or(cloudwatch_unit(name)), name, true};
}

// The output of `aws cloudwatch get-metric-data`. Its pages repeat a query's Id and Label.
Result<std::vector<RawSeries>> read_cloudwatch(const json::array& results, const ReadOptions& options) {
  std::map<std::string, RawSeries> by_query;
  for (const json::value& result : results) {
    const json::value &id = member_in(result, "Id"), &label = member_in(result, "Label"),
                      &status = member_in(result, "StatusCode");
    if (!options.column.empty() && id != options.column.c_str() && label != options.column.c_str()) continue;
    if (status == "InternalError" || status == "Forbidden")
      return fail(Errc::invalid_argument, "the query {:.100} failed: {}", json_text(id), json_text(status));
    auto series = read_cloudwatch_series(result, options);
    if (!series) return std::unexpected(series.error());
    const auto [found, is_new] = by_query.try_emplace(json_text(id) + json_text(label), *series);
    if (!is_new) std::ranges::copy(series->points, std::back_inserter(found->second.points));
  }
  if (by_query.empty() || (by_query.size() > 1 && !options.sum)) {
    return fail(Errc::invalid_argument, "expected one series, got {}; {}choose one by its Id or Label with --column",
                by_query.size(), by_query.empty() || options.quantity == Quantity::lag ? "" : "pass --sum, or ");
  }
  std::vector<RawSeries> all;
  all.reserve(by_query.size());
  for (auto& [query, series] : by_query) all.push_back(std::move(series));
  return all;
}

// `incoming` counts the messages since the start of the run.
Result<std::vector<RawPoint>> read_up_report(const json::array& samples, Quantity quantity) {
  std::vector<RawPoint> points;
  for (const json::value& sample : samples) {
    const auto point = json_point(points.size() + 1, member_in(sample, "t_s"),
                                  member_in(sample, quantity == Quantity::lag ? "lag" : "incoming"));
    if (!point) return std::unexpected(point.error());
    points.push_back(*point);
  }
  if (quantity == Quantity::rate) std::erase_if(points, [](const RawPoint& point) { return !point.value; });
  // The final sample of a run can have the time of the one before it.
  points.erase(std::ranges::unique(points, {}, &RawPoint::time_s).begin(), points.end());
  if (quantity == Quantity::lag || points.empty()) return points;
  points.front().value = 0;  // what arrived before the first sample joins the first interval
  for (std::size_t i = 0; i + 1 < points.size(); ++i)
    points[i].value = (*points[i + 1].value - *points[i].value) / (points[i + 1].time_s - points[i].time_s);
  points.back().value = 0;
  return points;
}

}  // namespace

Result<std::vector<RawSeries>> read_json_series(std::string_view text, const ReadOptions& options) {
  if (options.unit == "events") return fail(Errc::invalid_argument, "--load-unit events needs a CSV file");
  if (auto small = check_json_size(text); !small) return std::unexpected(small.error());
  json::stream_parser parser;
  boost::system::error_code error;
  const std::size_t parsed = parser.write(text.data(), text.size(), error);
  if (!error) parser.finish(error);
  if (error) {
    return fail(Errc::invalid_argument, "line {}: invalid JSON: {}",
                std::ranges::count(text.substr(0, parsed), '\n') + 1, error.message());
  }
  const json::value root = parser.release();
  if (const json::array* samples = member_in(root, "samples").if_array()) {
    auto points = read_up_report(*samples, options.quantity);
    if (!points) return std::unexpected(points.error());
    return std::vector<RawSeries>{{std::move(*points), *parse_unit("per-second")}};
  }
  if (const json::array* results = member_in(root, "MetricDataResults").if_array())
    return read_cloudwatch(*results, options);
  if (member_in(root, "status") == "error")
    return fail(Errc::invalid_argument, "the query failed: {:.200}", json_text(member_in(root, "error")));
  // The HTTP response, its `data` member, or the output of promtool.
  for (const json::value* result : {&member_in(member_in(root, "data"), "result"), &member_in(root, "result"), &root}) {
    if (result->is_array()) return read_range_result(result->get_array(), options);
  }
  return fail(Errc::invalid_argument,
              "expected a Prometheus range result (data.result), CloudWatch's MetricDataResults or a gantry up "
              "report (samples)");
}

}  // namespace gantry::timeseries
