#include "survey/offsets.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace gantry::survey {
namespace {

constexpr double kUnknown = std::numeric_limits<double>::quiet_NaN();
constexpr double kLookbackSeconds = 300;  // for which Prometheus repeats a sample
constexpr double kBridgedSecondsMax = 900;
constexpr double kReturnStepsMax = 20;  // in which the missing parts of a sum come back

// The first known point from `point` on, or the size.
std::size_t next_known(const Values& values, std::size_t point) {
  while (point < values.size() && std::isnan(values[point])) ++point;
  return point;
}

bool is_short(std::size_t steps, const Grid& grid) {
  return steps <= std::max<std::size_t>(2, grid.steps_in(kBridgedSecondsMax));
}

// The point at which the offsets are back at the value of `before`, if they get there by jumps. After a true reset they
// climb back slowly, or never.
std::size_t end_of_dip(const Values& offsets, std::size_t before) {
  double previous = offsets[before], lowest = previous, largest_step = 0;
  for (std::size_t i = next_known(offsets, before + 1); i < offsets.size(); i = next_known(offsets, i + 1)) {
    largest_step = std::max(largest_step, offsets[i] - previous);
    lowest = std::min(lowest, previous = offsets[i]);
    if (offsets[i] >= offsets[before]) return largest_step * kReturnStepsMax >= offsets[before] - lowest ? i : before;
  }
  return before;
}

void forget_dips(Values& offsets) {
  for (std::size_t i = next_known(offsets, 0); i < offsets.size();) {
    std::size_t next = next_known(offsets, i + 1);
    if (next < offsets.size() && offsets[next] < offsets[i]) {
      for (const std::size_t end = end_of_dip(offsets, i); next < end; ++next) offsets[next] = kUnknown;
    }
    i = next;
  }
}

// An offset that stands still and then catches up with its earlier rate was not scraped meanwhile. The catching up
// would look like a burst.
void forget_repeats(Values& offsets, const Grid& grid) {
  for (std::size_t i = 1; i + 2 < offsets.size(); ++i) {
    const double usual = offsets[i] - offsets[i - 1];
    if (!(usual > 0) || offsets[i + 1] != offsets[i]) continue;
    std::size_t end = i + 1;
    while (end < offsets.size() && offsets[end] == offsets[i]) ++end;
    if (end == offsets.size() || end - i - 1 > grid.steps_in(kLookbackSeconds)) continue;
    const double catch_up = (offsets[end] - offsets[i]) / (usual * static_cast<double>(end - i));
    if (std::isnan(catch_up) || (catch_up > 0.6 && catch_up < 1.7)) std::fill(&offsets[i + 1], &offsets[end], kUnknown);
  }
}

}  // namespace

Values messages_by_step(Values offsets, const Grid& grid) {
  std::ranges::replace_if(offsets, [](double offset) { return offset < 0; }, kUnknown);
  forget_dips(offsets);
  forget_repeats(offsets, grid);
  Values messages(std::max<std::size_t>(1, offsets.size()) - 1, kUnknown);
  double last = kUnknown;
  for (std::size_t from = next_known(offsets, 0), to = 0; from < offsets.size(); from = to) {
    to = next_known(offsets, from + 1);
    if (to == offsets.size() || !is_short(to - from, grid)) continue;
    // Across a backward step, the previous rate continues.
    if (offsets[to] >= offsets[from]) last = (offsets[to] - offsets[from]) / static_cast<double>(to - from);
    std::fill_n(&messages[from], to - from, last);
  }
  return messages;
}

void bridge_gaps(Values& values, const Grid& grid) {
  for (std::size_t from = next_known(values, 0), to = 0; from < values.size(); from = to) {
    to = next_known(values, from + 1);
    if (to < values.size() && is_short(to - from, grid))
      std::fill(&values[from + 1], &values[to], std::max(values[from], values[to]));
  }
}

}  // namespace gantry::survey
