#include "source_prometheus/range_query.h"

#include <algorithm>
#include <array>
#include <boost/json/value_to.hpp>
#include <cmath>

#include "base/json_members.h"
#include "base/letter_case.h"
#include "prometheus/text_reader.h"
#include "source_prometheus/query_result.h"

namespace gantry::source_prometheus {
namespace {

void add_warnings(const boost::json::object& response, std::set<std::string>& warnings) {
  constexpr std::size_t kWarningsMax = 5, kWarningBytesMax = 300;
  const boost::json::value* listed = response.if_contains("warnings");
  if (listed == nullptr || !listed->is_array()) return;
  for (const boost::json::value& warning : listed->get_array()) {
    if (warning.is_string() && warnings.size() < kWarningsMax)
      warnings.emplace(warning.get_string().subview(0, kWarningBytesMax));
  }
}

// Servers give a query that exceeds one of their limits the status of a wrong one, so only the words tell them apart.
bool names_a_limit(std::string_view text) {
  return !text.contains("parse") &&
         std::ranges::any_of(std::array{"too many", "too large", "exceed", "limit"},
                             [&](const char* words) { return contains_in_any_case(text, words); });
}

Errc kind_of_failure(int status, std::string_view message) {
  if (status == 408 || status == 429 || status == 500 || (status >= 502 && status <= 504)) return Errc::unavailable;
  return status == 413 || status == 414 || names_a_limit(message) ? Errc::resource_exhausted : Errc::corrupt;
}

}  // namespace

std::string range_url(const Options& options, const TimeRange& range) {
  const auto seconds = [](std::int64_t ms) { return fmt::format("{}.{:03}", ms / 1'000, ms % 1'000); };
  std::string url = options.url;
  url.insert(url.find('?'), "_range");
  return fmt::format("{}&start={}&end={}&step={}", url, seconds(range.start_ms), seconds(range.end_ms),
                     seconds(range.step_ms));
}

Result<void> RangeResponse::pass_series_to(const SeriesSink& sink) const {
  for (const boost::json::value& series : document.at_pointer("/data/result").get_array()) {
    const boost::json::value* labels = series.is_object() ? series.get_object().if_contains("metric") : nullptr;
    const boost::json::value* values = series.is_object() ? series.get_object().if_contains("values") : nullptr;
    if (labels == nullptr || values == nullptr || !values->is_array())
      return fail(Errc::corrupt, "the response is not a range of numbers");
    sink(*labels, values->get_array());
  }
  return {};
}

std::optional<RangeResponse::Point> RangeResponse::last_point() const {
  std::optional<double> last;
  double last_at = 0;
  for (const boost::json::value& series : document.at_pointer("/data/result").get_array()) {
    const boost::json::array& samples = items_in(series, "values");
    if (samples.empty()) continue;
    const auto at = boost::json::try_value_to<double>(value_at(samples.back(), "/0"));
    if (!at || *at < last_at) continue;
    last_at = *at;
    last = prometheus::parse_sample_value(json_string(value_at(samples.back(), "/1")));
  }
  return last.transform([&](double value) { return Point{std::llround(last_at * 1'000), value}; });
}

Result<RangeResponse> parse_range_response(int status, std::string_view body) {
  const bool is_temporary = kind_of_failure(status, "") == Errc::unavailable;
  auto document = parse_query_response(
      status, body,
      {is_temporary ? "" : "check the URL of --prometheus", "check --prometheus-token-file or --prometheus-user"});
  if (!document) {
    Error error = std::move(document.error());
    if (error.code != Errc::unauthenticated) error.code = kind_of_failure(status, error.message);
    return std::unexpected(std::move(error));
  }
  RangeResponse response{std::move(*document)};
  const boost::json::object& members = response.document.get_object();
  const boost::json::value* partial = members.if_contains("isPartial");
  response.is_partial = partial != nullptr && *partial == true;
  add_warnings(members, response.warnings);
  return response;
}

}  // namespace gantry::source_prometheus
