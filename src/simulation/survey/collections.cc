#include "survey/collections.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <ranges>

#include "survey/history.h"

namespace gantry::survey {
namespace {

constexpr double kComparedMessagesMin = 30;  // in a step. Fewer differ too much by chance.
constexpr int kUsualCollectionsMax = 5;      // in a step. With more, the pulses are too low to count as bursts.

// Changes between steps are logarithms of ratios. One of up to this size is the load's own noise.
constexpr double kNoiseChangeMax = 0.12;
// The load's noise must be this much smaller than the change by one collection, or the two cannot be told apart.
constexpr double kSeparationFactor = 6;
// A change of the count must leave about the usual noise. True bursts have all heights, and so leave more.
constexpr double kLeftNoiseFactor = 1.5, kLeftNoiseMin = 0.02;

// Numbers of collections for the steps that can be compared, and the changes of the load that they leave.
struct CollectionFit {
  Values counts;
  Values changes;

  double cost() const {
    return std::ranges::fold_left(changes, 0.0,
                                  [](double sum, double change) { return sum + std::min(change, kNoiseChangeMax); });
  }
  double noise_at_new_counts() const {
    Values left;
    for (std::size_t i = 0; i < changes.size(); ++i) {
      if (counts[i + 1] != counts[i]) left.push_back(changes[i]);
    }
    return median_of(std::move(left));
  }
  std::ptrdiff_t jumps() const {
    return std::ranges::count_if(changes, [](double change) { return change > kNoiseChangeMax; });
  }
};

CollectionFit fit_with_counts(const Values& log_messages, Values counts) {
  CollectionFit fit{std::move(counts), {}};
  for (std::size_t i = 1; i < log_messages.size(); ++i) {
    const double change = log_messages[i] - log_messages[i - 1];
    const bool is_same_count = fit.counts[i] == fit.counts[i - 1];
    fit.changes.push_back(std::abs(is_same_count ? change : change - std::log(fit.counts[i] / fit.counts[i - 1])));
  }
  return fit;
}

// Finds the smoothest load with the Viterbi algorithm. A step has the usual number of collections, one more or one
// fewer. Every jump costs the same, so a count is not chosen merely because it makes a true burst lower.
CollectionFit smoothest_fit(const Values& log_messages, int usual) {
  constexpr double kUnusualCost = 0.005;
  constexpr std::size_t kStates = 3;
  const std::array<double, kStates> counts = {1.0 * usual, usual + 1.0, std::max(1.0, usual - 1.0)};
  const std::array<double, kStates> logs = {std::log(counts[0]), std::log(counts[1]), std::log(counts[2])};
  std::array<double, kStates> costs{};
  std::vector<std::array<std::uint8_t, kStates>> best_before(log_messages.size());
  for (std::size_t i = 1; i < log_messages.size(); ++i) {
    std::array<double, kStates> next{};
    next.fill(std::numeric_limits<double>::infinity());
    for (std::size_t to = 0; to < kStates; ++to) {
      for (std::size_t from = 0; from < kStates; ++from) {
        const double change = std::abs(log_messages[i] - logs[to] - log_messages[i - 1] + logs[from]);
        const double cost = costs[from] + std::min(change, kNoiseChangeMax) + (to == 0 ? 0 : kUnusualCost);
        if (cost >= next[to]) continue;
        next[to] = cost;
        best_before[i][to] = static_cast<std::uint8_t>(from);
      }
    }
    costs = next;
  }
  Values chosen(log_messages.size());
  auto state = static_cast<std::size_t>(std::ranges::min_element(costs) - costs.begin());
  for (std::size_t i = chosen.size(); i-- > 0; state = best_before[i][state]) chosen[i] = counts[state];
  return fit_with_counts(log_messages, std::move(chosen));
}

// Empty if no number of collections explains the jumps.
Values fitted_counts(const Values& log_messages, int usual_min) {
  CollectionFit best = fit_with_counts(log_messages, Values(log_messages.size(), 1));
  const std::ptrdiff_t all_jumps = best.jumps();
  Values counts;
  for (int usual = usual_min; all_jumps > 0 && usual <= kUsualCollectionsMax; ++usual) {
    CollectionFit fit = smoothest_fit(log_messages, usual);
    const double noise = median_of(fit.changes);
    const bool is_distinct = kSeparationFactor * noise < std::log(1 + 1.0 / usual) &&
                             fit.noise_at_new_counts() < std::max(kLeftNoiseMin, kLeftNoiseFactor * noise);
    if (!is_distinct || 2 * fit.jumps() > all_jumps || fit.cost() >= best.cost()) continue;
    best = std::move(fit);
    counts = best.counts;
  }
  return counts;
}

// Single steps without messages between busy ones, if that is how most of the empty steps occur.
std::vector<std::size_t> steps_without_collection(const Values& messages) {
  std::vector<std::size_t> steps;
  std::size_t pauses = 0;
  for (std::size_t i = 1; i + 1 < messages.size(); ++i) {
    if (messages[i] != 0 || !(messages[i - 1] >= kComparedMessagesMin)) continue;
    ++pauses;
    if (messages[i + 1] >= kComparedMessagesMin) steps.push_back(i);
  }
  return 5 * steps.size() >= 4 * pauses ? steps : std::vector<std::size_t>();
}

// The values of up to `reach` steps on each side, and that of the step itself.
std::span<const double> steps_around(const Values& values, std::size_t step, std::size_t reach) {
  const std::size_t first = step - std::min(step, reach);
  return std::span(values).subspan(first, std::min(values.size(), step + reach + 1) - first);
}

}  // namespace

Values collections_by_step(const Values& messages, const Grid& grid, double cycle_max_s) {
  if (cycle_max_s == 0) return {};
  std::vector<std::size_t> compared, empty;
  Values log_messages;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    if (!(messages[i] >= kComparedMessagesMin)) continue;
    compared.push_back(i);
    log_messages.push_back(std::log(messages[i]));
  }
  const Values counts = fitted_counts(log_messages, std::max(1, static_cast<int>(grid.step_s() / cycle_max_s)));
  if (cycle_max_s > grid.step_s()) empty = steps_without_collection(messages);
  if (counts.empty() && empty.empty()) return {};
  Values collections(messages.size(), counts.empty() ? 1 : sum_of(counts) / static_cast<double>(counts.size()));
  for (const auto [step, count] : std::views::zip(compared, counts)) collections[step] = count;
  for (const std::size_t step : empty) collections[step] = 0;
  return collections;
}

void even_out_collections(Values& messages, const Values& collections) {
  // The usual messages must follow a long batch, and ignore a short one. The cycle can change with the time of a poll.
  constexpr std::size_t kLoadReach = 2, kCycleReach = 15;
  if (collections.empty()) return;
  Values per_collection(messages.size());
  for (std::size_t i = 0; i < messages.size(); ++i)
    per_collection[i] = collections[i] > 0 ? messages[i] / collections[i] : std::nan("");
  Values known;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    known.assign_range(steps_around(per_collection, i, kLoadReach));
    std::erase_if(known, [](double value) { return std::isnan(value); });
    const std::span<const double> cycle = steps_around(collections, i, kCycleReach);
    const double lacking = sum_of(cycle) / static_cast<double>(cycle.size()) - collections[i];
    // An empty step in which the exporter did collect shows a true pause.
    if (messages[i] > 0 || (messages[i] == 0 && collections[i] == 0))
      messages[i] = std::max(0.0, messages[i] + lacking * median_of(known));
  }
}

}  // namespace gantry::survey
