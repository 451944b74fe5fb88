#include "simulator/suggestion.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>

#include "base/words.h"

namespace gantry::simulator {
namespace {

constexpr std::array kWindowsSeconds = {60, 300, 900};

// The cheapest candidate so far that meets one goal.
struct Ranking {
  double percentile = 100;
  bool delay_targets_only = false;
  std::optional<Candidate> best{};

  bool admits(const Settings& settings) const { return !delay_targets_only || settings.delay.target_s; }
  Cutoff cutoff() const {
    return {1 - percentile / 100, best ? best->outcome.replica_hours : std::numeric_limits<double>::infinity()};
  }
};

class SettingsSearch {
 public:
  SettingsSearch(const Search& search, const timeseries::Series& load, const Workload& workload)
      : search_(search),
        load_(load),
        workload_(workload),
        most_(workload.partitions > 0 ? std::clamp(workload.partitions, search.min_replicas, search.max_replicas)
                                      : search.max_replicas),
        rankings_{{search.percentile}, {search.percentile < 100 ? 100.0 : 99.0}, {search.percentile, true}} {}

  Result<Suggestion> run() {
    const auto policy = search_.policy_with(constant(most_));
    if (!policy) return std::unexpected(policy.error());
    Outcome at_most = simulate(*policy, load_, workload_, run_options(1));
    if (!meets(at_most, search_.percentile)) return unreachable(at_most);
    rank({constant(most_), std::move(at_most)});

    const std::int32_t fixed = fewest_constant(search_.percentile);
    const std::set<std::int32_t> minimums = minimums_below(fixed);
    for (const Settings& settings : grid()) {
      std::vector<const Ranking*> open = {&goal()};
      if (delay_targets().admits(settings)) open.push_back(&delay_targets());
      try_minimums(settings, minimums, std::move(open));
    }
    // A higher minimum can also be cheaper, because it calms a threshold.
    const Settings winner = goal().best->settings;
    for (const std::int32_t min : minimums) {
      if (winner.min_replicas < winner.max_replicas) try_minimums(winner, {min}, {&goal()});
    }
    // The other percentile is only for comparison, so it gets a shorter search.
    const std::set<std::int32_t> other_minimums = minimums_below(fewest_constant(other().percentile));
    if (winner.min_replicas < winner.max_replicas) try_minimums(winner, other_minimums, {&other()});
    for (const Settings& settings : grid()) {
      if (settings.scale_down_window_s == kWindowsSeconds.front()) try_minimums(settings, other_minimums, {&other()});
    }

    Candidate best = *goal().best;
    best.outcome = simulate(*search_.policy_with(best.settings), load_, workload_, run_options(kSamplesMax));
    return Suggestion{std::move(best), fixed, other().percentile, other().best, delay_targets().best};
  }

 private:
  const Ranking& goal() const { return rankings_[0]; }
  const Ranking& other() const { return rankings_[1]; }
  const Ranking& delay_targets() const { return rankings_[2]; }

  std::set<std::int32_t> minimums_below(std::int32_t fixed) const {
    std::set<std::int32_t> minimums = {search_.min_replicas, std::max(1, search_.min_replicas)};
    for (std::int64_t eighths = 1; eighths < 8; ++eighths)
      minimums.insert(std::max(search_.min_replicas, static_cast<std::int32_t>(fixed * eighths / 8)));
    return minimums;
  }

  RunOptions run_options(std::int64_t samples_max) const {
    return {.target_ms = search_.target_s * 1'000, .samples_max = samples_max};
  }

  std::int64_t threshold_for(double share_of_target) const {
    return std::max<std::int64_t>(1, std::llround(workload_.capacity * search_.target_s * share_of_target));
  }

  Settings constant(std::int32_t replicas) const {
    return {.min_replicas = replicas, .max_replicas = replicas, .lag_threshold = threshold_for(0.5)};
  }

  Result<Suggestion> unreachable(const Outcome& outcome) const {
    std::string cause = outcome.miss_cause;
    if (outcome.replicas_came_late)
      cause = "the backlog builds up while the first replicas start; raise --initial-replicas or shorten the start-up";
    return fail(Errc::not_found,
                "no settings meet a delay of {:g} s. With a constant {}, {:.3g} % of the messages are late and wait up "
                "to {:.1f} s: {}",
                search_.target_s, plural(most_, "replica"), *outcome.late_share * 100, *outcome.worst_age_ms / 1'000,
                cause);
  }

  void rank(const Candidate& candidate) {
    for (Ranking& ranking : rankings_) {
      if (ranking.admits(candidate.settings) && meets(candidate.outcome, ranking.percentile) &&
          candidate.outcome.replica_hours < ranking.cutoff().replica_hours - 1e-9)
        ranking.best = candidate;
    }
  }

  // Nothing if the policy cannot have these settings.
  std::optional<Outcome> try_settings(const Settings& settings, std::vector<Cutoff> cutoffs) {
    const auto policy = search_.policy_with(settings);
    if (!policy) return std::nullopt;
    RunOptions options = run_options(1);
    options.cutoffs = std::move(cutoffs);
    Candidate candidate{settings, simulate(*policy, load_, workload_, options)};
    rank(candidate);
    return std::move(candidate.outcome);
  }

  std::int32_t fewest_constant(double percentile) {
    std::int32_t fewest = most_;
    for (std::int32_t low = std::max(1, search_.min_replicas); low < fewest;) {
      const std::int32_t middle = low + (fewest - low) / 2;
      const auto outcome = try_settings(constant(middle), {{.late_share = 1 - percentile / 100}});
      if (outcome && meets(*outcome, percentile)) {
        fewest = middle;
      } else {
        low = middle + 1;
      }
    }
    return fewest;
  }

  // The minimum is raised only for the goals that were missed by late messages, not by cost.
  void try_minimums(Settings settings, const std::set<std::int32_t>& minimums, std::vector<const Ranking*> open) {
    for (const std::int32_t min : minimums) {
      settings.min_replicas = min;
      std::vector<Cutoff> cutoffs(open.size());
      std::ranges::transform(open, cutoffs.begin(), &Ranking::cutoff);
      const auto outcome = try_settings(settings, std::move(cutoffs));
      if (outcome) std::erase_if(open, [&](const Ranking* one) { return late_within(*outcome, one->percentile); });
      if (!outcome || open.empty()) return;
    }
  }

  // The cheaper ones come first, so that the others are cut off early.
  std::vector<Settings> grid() const {
    std::vector<Settings> all;
    for (const std::int32_t window_s : kWindowsSeconds) {
      for (const double factor : {2.0, 1.4, 1.0, 0.5}) {
        if (!search_.supports_delay_target) break;
        const scaling::DelayOptions delay{
            .target_s = std::clamp(search_.target_s * factor, 1.0, 86'400.0),
            .replica_capacity = workload_.capacity,
            .rebalance_cost_s = static_cast<double>(workload_.rebalance_pause_ms) / 1'000};
        all.push_back({0, most_, window_s, threshold_for(0.5), delay});
      }
      for (const double factor : {0.8, 0.6, 0.45, 0.3, 0.2, 0.1, 0.03}) {
        all.push_back({0, most_, window_s, threshold_for(factor)});
        if (search_.supports_even_distribution && workload_.partitions > 0)
          all.push_back({0, most_, window_s, threshold_for(factor), {}, true});
      }
    }
    return all;
  }

  const Search& search_;
  const timeseries::Series& load_;
  const Workload& workload_;
  std::int32_t most_;
  std::vector<Ranking> rankings_;  // for the goal, for the other percentile, and of delay targets
};

}  // namespace

Result<Suggestion> suggest(const Search& search, const timeseries::Series& load, const Workload& workload) {
  return SettingsSearch(search, load, workload).run();
}

}  // namespace gantry::simulator
