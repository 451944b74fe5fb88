#include "source_prometheus/query_result.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <cmath>

#include "base/json_members.h"
#include "prometheus/text_reader.h"

namespace gantry::source_prometheus {
namespace {

namespace json = boost::json;

constexpr std::size_t kQuotedErrorBytesMax = 300;

std::unexpected<Error> query_failure(int status, const json::value& document, FailureAdvice advice) {
  if (status == 401 || status == 403) {
    return fail(Errc::unauthenticated, "HTTP status {}: {}", status, advice.for_login);
  }
  // The HTTP client removes secrets only from responses that are not 2xx, so no other is quoted.
  if (status / 100 == 2 || json_string(value_at(document, "/errorType")).empty()) {
    return fail(Errc::unavailable, "HTTP status {} without a query result{}{}", status,
                advice.for_address.empty() ? "" : ": ", advice.for_address);
  }
  std::string reason(json_string(value_at(document, "/error")).substr(0, kQuotedErrorBytesMax));
  std::ranges::replace_if(reason, [](char c) { return c < ' ' || c > '~'; }, ' ');
  return fail(Errc::unavailable, "the query failed: {}", reason);
}

// Empty if there is none. Prometheus' remarks on the query itself begin with "PromQL".
std::string storage_warning(const json::value& document) {
  for (const json::value& warning : items_in(document, "warnings")) {
    const std::string_view text = json_string(warning);
    if (!text.empty() && !text.starts_with("PromQL"))
      return fmt::format("the server warns: {:?}", text.substr(0, kQuotedErrorBytesMax));
  }
  return {};
}

}  // namespace

Result<json::value> parse_query_response(int status, std::string_view body, FailureAdvice advice) {
  boost::system::error_code invalid;
  json::value document = json::parse(body, invalid);
  const json::value* result = document.find_pointer("/data/result", invalid);
  if (status / 100 != 2 || json_string(value_at(document, "/status")) != "success" || result == nullptr ||
      !result->is_array()) {
    return query_failure(status, document, advice);
  }
  return document;
}

Result<std::optional<double>> parse_query_result(int status, std::string_view body) {
  const auto response = parse_query_response(status, body);
  if (!response) return std::unexpected(response.error());
  const json::value& document = *response;
  const json::value* result = &document.at_pointer("/data/result");
  const std::string type(json_string(value_at(document, "/data/resultType")));
  if (type == "vector") {
    const std::size_t series = result->get_array().size();
    if (series == 0) return std::nullopt;
    if (series > 1) {
      return fail(Errc::invalid_argument, "the query returned {} series: aggregate them, for example with sum()",
                  series);
    }
  } else if (type != "scalar") {
    return fail(Errc::invalid_argument, "the query must return an instant vector or a scalar");
  }
  const auto value =
      prometheus::parse_sample_value(json_string(value_at(*result, type == "vector" ? "/0/value/1" : "/1")));
  if (!value) return fail(Errc::corrupt, "the query's result is not a number");
  return value;
}

triggers::TriggerRead reading_of(const Options& options, const Result<std::optional<double>>& result, bool is_held) {
  constexpr std::string_view kNoValue = "the query's result is empty, NaN or infinite";
  constexpr std::string_view kHeld =
      "the query's series disappeared while the trigger was active, so the size is kept for up to an hour; if that "
      "means no load, set ignoreNullValues: \"true\"";
  triggers::TriggerRead read;
  scaling::MetricReading& metric = read.value.metrics.emplace_back();
  metric.name = kValueMetric;
  const auto unknown = [&](std::string_view cause) {
    metric.value = std::unexpected(fmt::format("Prometheus at {}: {}", options.address, cause));
    return read;
  };
  if (!result) return unknown(result.error().message);
  if (is_held) return unknown(kHeld);
  const bool is_null = !*result || !std::isfinite(**result);
  if (is_null && !options.ignore_null_values) return unknown(kNoValue);
  const double value = is_null ? 0 : **result;
  metric.value = std::max(0.0, value);
  read.value.active = value > options.activation_threshold;
  if (is_null)
    read.notice = fmt::format("{}, which counts as 0 (ignoreNullValues: \"false\" makes it an error)", kNoValue);
  if (value < 0) {
    metric.measured = value;
    metric.why_counted = metric.why_short = "a negative value counts as 0";
  }
  return read;
}

void note_partial_response(const Options& options, std::string_view body, triggers::TriggerRead& read) {
  if (!read.value.metrics.front().value || (!body.contains("\"warnings\"") && !body.contains("\"isPartial\""))) return;
  boost::system::error_code invalid;
  const json::value document = json::parse(body, invalid);
  const bool is_partial = value_at(document, "/isPartial") == true;
  if (is_partial && !options.ignore_null_values) {
    read.value.metrics.front().value =
        std::unexpected(fmt::format("Prometheus at {}: the response is partial", options.address));
    if (read.value.active == false) read.value.active.reset();
    return;
  }
  const std::string reason = is_partial ? "the response is partial" : storage_warning(document);
  if (reason.empty()) return;
  read.notice = "the value may be too low, because " + reason;
  if (options.bounds_partial_values) read.gap = lag::Gap{lag::Gap::Kind::storage, reason};
}

}  // namespace gantry::source_prometheus
