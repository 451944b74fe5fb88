#include "survey/step.h"

#include <algorithm>
#include <cmath>

namespace gantry::survey {
namespace {

constexpr std::size_t kSampledHours = 3;
constexpr std::int64_t kCollectionSecondsMin = 90, kCollectionSecondsMax = 300;  // Rarer changes show a quiet cluster.
constexpr std::int64_t kAliasingFactor = 4;  // A longer step has about the same number of samples each time.

// An hour holds one sample more or less by chance, so the result is rounded to what people configure.
std::int64_t interval_s(double per_hour) {
  if (per_hour < 1) return 0;
  const double seconds = 3'600 / per_hour;
  const double unit = seconds > 150 ? 60 : (seconds > 52 ? 30 : 5);
  return std::llround(std::round(seconds / unit) * unit);
}

Result<double> highest_value(const RunQuery& run, const std::string& query, const Grid& grid) {
  const auto matrix = run({.text = query, .grid = grid.coarse(kSampledHours), .accepts_partial = true});
  if (!matrix) return std::unexpected(matrix.error());
  double highest = 0;
  for (const auto& [labels, values] : *matrix) {
    for (const double value : values) highest = std::fmax(highest, value);
  }
  return highest;
}

}  // namespace

std::int64_t step_for(std::int64_t step_ms, const HourlyCounts& counts) {
  std::int64_t seconds = interval_s(counts.samples);
  const std::int64_t collection_s = interval_s(counts.changes);
  if (collection_s >= kCollectionSecondsMin && collection_s <= kCollectionSecondsMax)
    seconds = seconds == 0 ? collection_s : (collection_s + seconds - 1) / seconds * seconds;
  const std::int64_t interval_ms = seconds * 1'000;
  if (step_ms >= kAliasingFactor * interval_ms) return step_ms;
  return (step_ms + interval_ms - 1) / interval_ms * interval_ms;
}

Result<Grid> grid_for(const RunQuery& run, const Scope& scope, const Grid& grid, bool is_step_chosen) {
  const auto samples = highest_value(run, scope.hourly_samples(), grid);
  if (!samples) return std::unexpected(samples.error());
  const auto changes = is_step_chosen ? Result<double>(0) : highest_value(run, scope.hourly_changes(), grid);
  if (!changes) return std::unexpected(changes.error());
  const std::int64_t step_ms = step_for(grid.step_ms, {*samples, *changes});
  const std::int64_t steps = std::max<std::int64_t>(1, (grid.end_ms() - grid.start_ms) / step_ms);
  return Grid{grid.end_ms() - steps * step_ms, step_ms, static_cast<std::size_t>(steps) + 1};
}

}  // namespace gantry::survey
