#include "cli/prometheus_matrix.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace gantry::cli {
namespace {

constexpr double kOffsetMax = 1e19;
// A request covers less time if it has many series. Prometheus loads at most 50 million samples for one.
constexpr std::size_t kSamplesPerRequestMax = 2'500'000, kPointsPerResponseMax = 100'000;
constexpr std::int64_t kPointsPerRequestMin = 100;
constexpr std::size_t kMatrixValuesMax = 8'000'000, kMatrixBytesMax = std::size_t{256} << 20;  // Then the query fails.

void add_to_matrix(const boost::json::value& labels, const boost::json::array& pairs, const survey::Grid& grid,
                   survey::Matrix& matrix) {
  survey::Labels names;
  if (const boost::json::object* object = labels.if_object()) {
    for (const auto& [name, value] : *object) {
      if (value.is_string()) names.emplace(name, value.get_string());
    }
  }
  survey::Values& values = matrix.try_emplace(std::move(names), grid.points, std::nan("")).first->second;
  for (const boost::json::value& item : pairs) {
    const boost::json::array* pair = item.if_array();
    if (pair == nullptr || pair->size() != 2 || !pair->front().is_number() || !pair->back().is_string()) continue;
    const double point = std::round((pair->front().to_number<double>() * 1'000 - static_cast<double>(grid.start_ms)) /
                                    static_cast<double>(grid.step_ms));
    const boost::json::string& text = pair->back().get_string();
    double value = std::nan("");
    std::from_chars(text.begin(), text.end(), value);
    if (point >= 0 && point < static_cast<double>(values.size()) && std::abs(value) <= kOffsetMax)
      values[static_cast<std::size_t>(point)] = value;
  }
}

}  // namespace

Result<survey::Matrix> read_matrix(PrometheusClient& client, const survey::Query& query) {
  const survey::Grid& grid = query.grid;
  const auto points = static_cast<std::int64_t>(
      std::min(kSamplesPerRequestMax / query.series_read, kPointsPerResponseMax / query.series_returned));
  const PrometheusClient::Limits limits{
      std::clamp<std::int64_t>(points, kPointsPerRequestMin, source_prometheus::kPointsPerQueryMax), kMatrixBytesMax,
      query.accepts_partial};
  survey::Matrix matrix;
  bool is_too_large = false;
  const auto add = [&](const boost::json::value& labels, const boost::json::array& pairs) {
    is_too_large |= matrix.size() * grid.points > kMatrixValuesMax;
    if (!is_too_large) add_to_matrix(labels, pairs, grid, matrix);
  };
  const auto read = client.read_range(query.text, {grid.start_ms, grid.end_ms(), grid.step_ms}, limits, add);
  if (!read) return std::unexpected(read.error());
  if (is_too_large) {
    return fail(Errc::resource_exhausted, "Prometheus at {}: the result is too large; narrow --selector or --range",
                client.address());
  }
  return matrix;
}

}  // namespace gantry::cli
