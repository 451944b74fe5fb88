#include "survey/proven_rate.h"

#include <algorithm>
#include <cmath>
#include <optional>

namespace gantry::survey {
namespace {

constexpr double kWindowSeconds = 300;
constexpr std::size_t kWindowStepsMin = 5;
constexpr double kBacklogSeconds = 45;         // of work
constexpr double kBacklogChangeShare = 0.05;   // of the consumed messages; a lag that never changes is a stuck queue
constexpr double kRecurrenceSeconds = 43'200;  // between two occasions
constexpr double kShortHistoryShare = 0.02;    // of a history that is too short for that
constexpr double kUsualShare = 0.1;            // of the time. A rate that fills as much is that of ordinary work.
constexpr double kSameRateFactor = 1.25;

struct Window {
  std::size_t first = 0;  // step
  double rate = 0;        // of one member
};

struct Windows {
  std::vector<Window> all;  // both by falling rate
  std::vector<Window> behind;
};

// The messages of a usual step. A jump of the offsets, or a commit that slips into the next step, does not raise it.
double lasting_messages(Values steps) {
  std::ranges::sort(steps);
  const std::size_t kept = steps.size() - steps.size() / kWindowStepsMin;
  return std::min(steps[(steps.size() - 1) / 2], sum_of(std::span(steps).first(kept)) / static_cast<double>(kept));
}

// `lags` has the points within a window in which `rate` messages a second were consumed.
bool is_behind(std::span<const double> lags, double rate, const Grid& grid) {
  const auto [lowest, highest] = std::ranges::minmax(lags);
  const double consumed = rate * grid.step_s() * static_cast<double>(lags.size());
  return lowest > 0 && highest > lowest && lowest >= rate * kBacklogSeconds &&
         highest - lowest >= consumed * kBacklogChangeShare;
}

std::size_t window_steps(const Grid& grid) { return std::max(kWindowStepsMin, grid.steps_in(kWindowSeconds)); }

Windows windows_of(const Flow& flow, const Values& workers, const Grid& grid) {
  const std::size_t length = window_steps(grid);
  Windows windows;
  for (std::size_t first = 1; first + length <= workers.size(); first += length / kWindowStepsMin) {
    // Commits trail the work, so the members of the step before count too.
    const auto members = std::span(workers).subspan(first - 1, length + 1);
    if (!std::ranges::all_of(members, [](double count) { return count >= 0; })) continue;
    const auto [fewest, most] = std::ranges::minmax(members);
    const auto consumed = std::span(flow.consumed).subspan(first, length);
    const double rate = lasting_messages({consumed.begin(), consumed.end()}) / grid.step_s();
    if (rate == 0 || most == 0) continue;
    windows.all.push_back({first, rate / most});
    if (fewest == most && is_behind(std::span(flow.lag).subspan(first + 1, length - 1), rate, grid))
      windows.behind.push_back(windows.all.back());
  }
  std::ranges::sort(windows.all, std::greater<>(), &Window::rate);
  std::ranges::sort(windows.behind, std::greater<>(), &Window::rate);
  return windows;
}

// The highest rate that was reached on two occasions.
std::optional<double> recurring_rate(const std::vector<Window>& windows, const Grid& grid) {
  std::size_t earliest = grid.points, latest = 0;
  for (const Window& window : windows) {
    earliest = std::min(earliest, window.first);
    latest = std::max(latest, window.first);
    if (latest - earliest >= grid.steps_in(kRecurrenceSeconds)) return window.rate;
  }
  return std::nullopt;
}

double rate_at_share(const std::vector<Window>& windows, double share) {
  return windows.empty() ? 0 : windows[static_cast<std::size_t>(share * static_cast<double>(windows.size()))].rate;
}

}  // namespace

ProvenRate proven_rate(const Flow& flow, const Values& workers, const Grid& grid) {
  const Windows windows = windows_of(flow, workers, grid);
  const auto covered = std::ranges::count_if(workers, [](double count) { return !std::isnan(count); });
  const bool has_two_days = static_cast<double>(covered) * grid.step_s() >= 3.9 * kRecurrenceSeconds;
  const double reached =
      has_two_days ? recurring_rate(windows.all, grid).value_or(0) : rate_at_share(windows.all, kShortHistoryShare);
  // Backlogs that recur at a lower rate are the members' limit if the faster messages are rare, and so may be cheaper.
  // If the members are faster for hours, those backlogs are slow spells.
  const auto limit = recurring_rate(windows.behind, grid);
  if (limit && *limit * kSameRateFactor < reached) {
    const double usual = rate_at_share(windows.all, kUsualShare);
    if (usual * kSameRateFactor < reached) return {std::max(*limit, usual), *limit * kSameRateFactor >= usual};
  }
  std::vector<Window> at_limit = windows.behind;
  std::erase_if(at_limit, [&](const Window& window) { return window.rate * kSameRateFactor < reached; });
  const double in_backlog = rate_at_share(at_limit, 0.5);
  return {std::max(reached, in_backlog), !at_limit.empty(), in_backlog > 2 * reached};
}

Values speeds_of(const Flow& flow, const Values& workers, const Grid& grid, double per_member) {
  const std::size_t length = window_steps(grid);
  const double full = per_member * grid.step_s();  // of one member in one step
  Values speeds(workers.size(), 1);
  for (std::size_t first = 0; first + length <= workers.size(); ++first) {
    const auto members = std::span(workers).subspan(first, length);
    if (flow.lag[first + 1] == 0 || !std::ranges::all_of(members, [](double count) { return count > 0; })) continue;
    const double consumed = sum_of(std::span(flow.consumed).subspan(first, length));
    const double rate = consumed / static_cast<double>(length) / grid.step_s();
    if (consumed * kSameRateFactor >= full * sum_of(members)) continue;
    if (!is_behind(std::span(flow.lag).subspan(first + 1, length - 1), rate, grid)) continue;
    for (std::size_t i = first; i < first + length; ++i) {
      const bool stays_behind = i + 1 == workers.size() || flow.lag[i + 1] > 0;
      if (stays_behind) speeds[i] = std::min(1.0, flow.consumed[i] / (full * workers[i]));
    }
  }
  return speeds;
}

}  // namespace gantry::survey
