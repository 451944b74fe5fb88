#include "survey/estimate.h"

#include <algorithm>
#include <cmath>

namespace gantry::survey {

void Estimate::set_sizes(const Sizes& sizes) {
  const double step_hours = grid.step_s() / 3'600;
  real->replica_hours = sum_of(sizes.real) * step_hours;
  if (predicted) predicted->replica_hours = sum_of(sizes.predicted) * step_hours;
  const std::size_t steps = sizes.real.size(), points = std::min(kChartPointsMax, steps);
  std::vector<ChartPoint> sums(points);
  Values counts(points);
  for (std::size_t i = 0; i < steps; ++i) {
    if (std::isnan(sizes.real[i])) continue;
    const std::size_t point = i * points / steps;
    sums[point].replicas += sizes.real[i];
    sums[point].predicted_replicas += predicted ? sizes.predicted[i] : 0;
    sums[point].has_late_messages |= sizes.late[i] > 0;
    peak_replicas = std::max(peak_replicas, sizes.real[i]);
    ++counts[point];
  }
  covered_hours = sum_of(counts) * step_hours;
  chart.assign(points, std::nullopt);
  for (std::size_t i = 0; i < points; ++i) {
    if (counts[i] == 0) continue;
    chart[i] = {sums[i].replicas / counts[i], sums[i].predicted_replicas / counts[i], sums[i].has_late_messages};
  }
}

std::string percent_text(double share) {
  return fmt::format("{:.{}f} %", share * 100, share > 0 && share < 0.0995 ? 1 : 0);
}

}  // namespace gantry::survey
