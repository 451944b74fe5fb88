#include "source_prometheus/range_query.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "http/client.h"
#include "source_prometheus/query_result.h"
#include "source_prometheus/tls_context.h"

namespace gantry::source_prometheus {
namespace {

void add_warnings(const boost::json::object& response, std::set<std::string>& warnings) {
  constexpr std::size_t kWarningsMax = 5, kWarningBytesMax = 300;
  if (const auto* partial = response.if_contains("isPartial"); partial != nullptr && *partial == true)
    warnings.emplace("the response is partial, so values may be too low");
  const boost::json::value* listed = response.if_contains("warnings");
  if (listed == nullptr || !listed->is_array()) return;
  for (const boost::json::value& warning : listed->get_array()) {
    if (warning.is_string() && warnings.size() < kWarningsMax)
      warnings.emplace(warning.get_string().subview(0, kWarningBytesMax));
  }
}

Result<void> read_part(int status, std::string_view body, const SeriesSink& sink, std::set<std::string>& warnings) {
  const auto document = parse_query_response(status, body);
  if (!document) return std::unexpected(document.error());
  for (const boost::json::value& series : document->at_pointer("/data/result").get_array()) {
    const boost::json::value* labels = series.is_object() ? series.get_object().if_contains("metric") : nullptr;
    const boost::json::value* values = series.is_object() ? series.get_object().if_contains("values") : nullptr;
    if (labels == nullptr || values == nullptr || !values->is_array())
      return fail(Errc::corrupt, "the response is not a range of numbers");
    sink(*labels, values->get_array());
  }
  add_warnings(document->get_object(), warnings);
  return {};
}

std::string range_url(const Options& options, const TimeRange& range) {
  const auto seconds = [](std::int64_t ms) { return fmt::format("{}.{:03}", ms / 1'000, ms % 1'000); };
  std::string url = options.url;
  url.insert(url.find('?'), "_range");
  return fmt::format("{}&start={}&end={}&step={}", url, seconds(range.start_ms), seconds(range.end_ms),
                     seconds(range.step_ms));
}

}  // namespace

boost::asio::awaitable<Result<std::set<std::string>>> stream_range(Options options, TimeRange range, RangeLimits limits,
                                                                   SeriesSink sink) {
  http::GetOptions request;
  request.timeout = options.timeout.value_or(kRangeTimeout);
  request.body_bytes_max = std::min(limits.bytes, 2 * kRangeBytesMax);
  request.headers = options.headers;
  if (options.tls) {
    auto tls = make_tls_context(*options.tls);
    if (!tls) co_return std::unexpected(tls.error());
    request.tls = std::move(*tls);
  }
  std::set<std::string> warnings;
  std::size_t bytes = 0;
  for (TimeRange part = range; part.start_ms <= range.end_ms; part.start_ms = part.end_ms + range.step_ms) {
    part.end_ms = std::min(range.end_ms, part.start_ms + (limits.points_per_request - 1) * range.step_ms);
    std::string url = range_url(options, part);
    const auto response = co_await http::get(std::move(url), request);
    if (!response) co_return std::unexpected(response.error());
    bytes += response->body.size();
    if (bytes > limits.bytes) co_return fail(Errc::resource_exhausted, "the result is too large");
    if (auto read = read_part(response->status, response->body, sink, warnings); !read)
      co_return std::unexpected(read.error());
  }
  co_return warnings;
}

boost::asio::awaitable<Result<RangeResult>> query_range(Options options, TimeRange range) {
  std::map<std::string, boost::json::array> by_labels;  // as JSON
  SeriesSink join = [&by_labels](const boost::json::value& labels, const boost::json::array& values) {
    boost::json::array& joined = by_labels[boost::json::serialize(labels)];
    joined.insert(joined.end(), values.begin(), values.end());
  };
  const RangeLimits limits;
  const auto warnings = co_await stream_range(std::move(options), range, limits, std::move(join));
  if (!warnings) co_return std::unexpected(warnings.error());
  std::vector<std::string> series;
  series.reserve(by_labels.size());
  for (const auto& [labels, values] : by_labels)
    series.push_back(fmt::format(R"({{"metric":{},"values":{}}})", labels, boost::json::serialize(values)));
  co_return RangeResult{
      fmt::format("[{}]", fmt::join(series, ",")), series.size(), {warnings->begin(), warnings->end()}};
}

}  // namespace gantry::source_prometheus
