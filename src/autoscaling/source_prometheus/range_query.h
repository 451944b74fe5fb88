// Reads the history of a query, in as many requests as Prometheus' limit on points per query requires.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/value.hpp>
#include <functional>
#include <set>

#include "base/error.h"
#include "source_prometheus/options.h"

namespace gantry::source_prometheus {

inline constexpr std::int64_t kPointsPerQueryMax = 10'000;  // Prometheus refuses more than 11,000
inline constexpr std::size_t kRangeBytesMax = 32 << 20;     // of all responses; then resource_exhausted
inline constexpr std::chrono::seconds kRangeTimeout{30};    // of each request, unless Options::timeout is set

struct TimeRange {
  std::int64_t start_ms = 0;  // Unix time
  std::int64_t end_ms = 0;
  std::int64_t step_ms = 1;
};

struct RangeResult {
  std::string json;  // the `result` array that one query_range over the whole range would have
  std::size_t series = 0;
  std::vector<std::string> warnings;  // of the server, such as a partial response
};

// Gets a series' labels, and its array of times and values in one response.
using SeriesSink = std::function<void(const boost::json::value& labels, const boost::json::array& values)>;

struct RangeLimits {
  std::int64_t points_per_request = kPointsPerQueryMax;
  std::size_t bytes = kRangeBytesMax;  // of all responses
};

// Passes on the series of each response as it arrives, and returns the server's warnings.
boost::asio::awaitable<Result<std::set<std::string>>> stream_range(Options options, TimeRange range, RangeLimits limits,
                                                                   SeriesSink sink);

// If any request fails, so does the whole: a hole in the history would go unnoticed.
boost::asio::awaitable<Result<RangeResult>> query_range(Options options, TimeRange range);

}  // namespace gantry::source_prometheus
