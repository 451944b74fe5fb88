#include "source_prometheus/range_query.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "http/client.h"
#include "source_prometheus/query_result.h"
#include "source_prometheus/tls_context.h"

namespace gantry::source_prometheus {
namespace {

// Joins the series of successive responses by their labels.
class RangeParts {
 public:
  Result<void> add(int status, std::string_view body) {
    bytes_ += body.size();
    if (bytes_ > kRangeBytesMax) return fail(Errc::resource_exhausted, "the result is too large");
    const auto document = parse_query_response(status, body);
    if (!document) return std::unexpected(document.error());
    for (const boost::json::value& series : document->at_pointer("/data/result").get_array()) {
      const boost::json::value* labels = series.is_object() ? series.get_object().if_contains("metric") : nullptr;
      const boost::json::value* values = series.is_object() ? series.get_object().if_contains("values") : nullptr;
      if (labels == nullptr || values == nullptr || !values->is_array())
        return fail(Errc::corrupt, "the response is not a range of numbers");
      boost::json::array& joined = values_[boost::json::serialize(*labels)];
      joined.insert(joined.end(), values->get_array().begin(), values->get_array().end());
    }
    add_warnings(document->get_object().if_contains("warnings"));
    if (const auto* partial = document->get_object().if_contains("isPartial"); partial != nullptr && *partial == true)
      warnings_.emplace("the response is partial, so values may be too low");
    return {};
  }

  RangeResult result() const {
    std::vector<std::string> series;
    series.reserve(values_.size());
    for (const auto& [labels, values] : values_)
      series.push_back(fmt::format(R"({{"metric":{},"values":{}}})", labels, boost::json::serialize(values)));
    return {fmt::format("[{}]", fmt::join(series, ",")), series.size(), {warnings_.begin(), warnings_.end()}};
  }

 private:
  void add_warnings(const boost::json::value* warnings) {
    constexpr std::size_t kWarningsMax = 5, kWarningBytesMax = 300;
    if (warnings == nullptr || !warnings->is_array()) return;
    for (const boost::json::value& warning : warnings->get_array()) {
      if (warning.is_string() && warnings_.size() < kWarningsMax)
        warnings_.emplace(warning.get_string().subview(0, kWarningBytesMax));
    }
  }

  std::map<std::string, boost::json::array> values_;  // by the labels as JSON
  std::set<std::string> warnings_;
  std::size_t bytes_ = 0;
};

std::string range_url(const Options& options, const TimeRange& range) {
  const auto seconds = [](std::int64_t ms) { return fmt::format("{}.{:03}", ms / 1'000, ms % 1'000); };
  std::string url = options.url;
  url.insert(url.find('?'), "_range");
  return fmt::format("{}&start={}&end={}&step={}", url, seconds(range.start_ms), seconds(range.end_ms),
                     seconds(range.step_ms));
}

}  // namespace

boost::asio::awaitable<Result<RangeResult>> query_range(Options options, TimeRange range) {
  http::GetOptions request;
  request.timeout = options.timeout.value_or(kRangeTimeout);
  request.body_bytes_max = kRangeBytesMax;
  request.headers = options.headers;
  if (options.tls) {
    auto tls = make_tls_context(*options.tls);
    if (!tls) co_return std::unexpected(tls.error());
    request.tls = std::move(*tls);
  }
  RangeParts parts;
  for (TimeRange part = range; part.start_ms <= range.end_ms; part.start_ms = part.end_ms + range.step_ms) {
    part.end_ms = std::min(range.end_ms, part.start_ms + (kPointsPerQueryMax - 1) * range.step_ms);
    std::string url = range_url(options, part);
    const auto response = co_await http::get(std::move(url), request);
    if (!response) co_return std::unexpected(response.error());
    if (auto added = parts.add(response->status, response->body); !added) co_return std::unexpected(added.error());
  }
  co_return parts.result();
}

}  // namespace gantry::source_prometheus
