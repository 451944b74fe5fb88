#include "survey/proven_rate.h"

#include <algorithm>
#include <cmath>
#include <optional>

namespace gantry::survey {
namespace {

constexpr double kWindowSeconds = 300;
constexpr std::size_t kWindowStepsMin = 5;
constexpr double kBacklogSeconds = 45;         // of work; more than Kafka Streams leaves uncommitted
constexpr double kBacklogChangeShare = 0.05;   // of the consumed messages; a lag that never changes is a stuck queue
constexpr double kRecurrenceSeconds = 43'200;  // between two occasions
constexpr double kShortHistoryShare = 0.02;    // of a history that is too short for that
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
  return lowest >= rate * kBacklogSeconds && highest - lowest >= consumed * kBacklogChangeShare;
}

Windows windows_of(const Flow& flow, const Values& workers, const Grid& grid) {
  const std::size_t length = std::max(kWindowStepsMin, grid.steps_in(kWindowSeconds));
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
  // A limit that the members meet again and again holds, although cheaper messages may pass faster at other times.
  const auto limit = recurring_rate(windows.behind, grid);
  if (limit && *limit * kSameRateFactor < reached) return {*limit, true};
  const double in_backlog = rate_at_share(windows.behind, 0.5);
  const double best_in_backlog = rate_at_share(windows.behind, 0);
  return {std::max(reached, in_backlog), best_in_backlog > 0 && best_in_backlog * kSameRateFactor >= reached,
          in_backlog > 2 * reached};
}

}  // namespace gantry::survey
