// The request for the history of a query, its response, and what can help if it fails. Pure.
#pragma once

#include <boost/json/value.hpp>
#include <functional>
#include <optional>
#include <set>

#include "base/error.h"
#include "source_prometheus/options.h"

namespace gantry::source_prometheus {

inline constexpr std::int64_t kPointsPerQueryMax = 10'000;  // Prometheus refuses more than 11,000

struct TimeRange {
  std::int64_t start_ms = 0;  // Unix time
  std::int64_t end_ms = 0;
  std::int64_t step_ms = 1;
};

std::string range_url(const Options& options, const TimeRange& range);

// Gets a series' labels, and its array of times and values in one response.
using SeriesSink = std::function<void(const boost::json::value& labels, const boost::json::array& values)>;

struct RangeResponse {
  boost::json::value document;
  bool is_partial = false;  // The server says that some of its storage did not respond.
  std::set<std::string> warnings{};

  Result<void> pass_series_to(const SeriesSink& sink) const;

  struct Point {
    std::int64_t at_ms = 0;  // Unix time
    double value = 0;
  };
  // The newest value of any series. Empty if there is none, or if it is no number.
  std::optional<Point> last_point() const;
};

// Errors: unavailable if the same request may succeed later, resource_exhausted if a shorter range may, and
// unauthenticated or corrupt if neither will.
Result<RangeResponse> parse_range_response(int status, std::string_view body);

}  // namespace gantry::source_prometheus
