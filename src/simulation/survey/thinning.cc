#include "survey/thinning.h"

#include <algorithm>
#include <cmath>

#include "simulator/simulation.h"
#include "survey/history.h"

namespace gantry::survey {
namespace {

constexpr double kUnthinnedSecondsMax = 2 * 86'400;
constexpr double kStretchSeconds = 600;  // twice the HPA's scale-down window
constexpr std::size_t kStretchesPerStandInMax = 5;
constexpr double kBurstFactor = 1.75;  // times the surrounding rate, at the height of the shortest burst
constexpr double kAlikeShare = 0.15;
constexpr double kAlikeReplicas = 0.2;  // A difference of less work than this never matters.

struct Stretch {
  std::span<const double> rates;
  std::span<const double> speeds;
  double mean = 0;
  double peak = 0;
  bool has_backlog = false;  // even with the most replicas, or a slow spell
};

std::vector<Stretch> stretches_of(const Load& load, std::size_t length, double group_rate) {
  std::vector<Stretch> stretches;
  double backlog = 0;
  for (std::size_t first = 0; first < load.rates.size(); first += length) {
    const auto own = std::span(load.rates).subspan(first, std::min(length, load.rates.size() - first));
    const auto speeds = std::span(load.speeds).subspan(first, own.size());
    Stretch stretch{own, speeds, sum_of(own) / static_cast<double>(own.size()), std::ranges::max(own), backlog > 0};
    for (std::size_t i = 0; i < own.size(); ++i) backlog = std::max(0.0, backlog + own[i] - group_rate * speeds[i]);
    stretch.has_backlog |= backlog > group_rate || std::ranges::min(speeds) < 1;
    stretches.push_back(stretch);
  }
  return stretches;
}

bool are_alike(const Stretch& a, const Stretch& b, double replica_rate) {
  const auto is_near = [&](double x, double y) {
    return std::abs(x - y) <= std::max(kAlikeShare * std::max(x, y), kAlikeReplicas * replica_rate);
  };
  return a.rates.size() == b.rates.size() && !a.has_backlog && !b.has_backlog && is_near(a.mean, b.mean) &&
         is_near(a.peak, b.peak);
}

// After a change, the replicas take a while to settle, so the stretch that follows it stands only for itself.
std::size_t alike_run(const std::vector<Stretch>& stretches, std::size_t first, double replica_rate) {
  if (first == 0 || !are_alike(stretches[first - 1], stretches[first], replica_rate)) return 1;
  std::size_t count = 1;
  while (count < kStretchesPerStandInMax && first + count < stretches.size() &&
         are_alike(stretches[first], stretches[first + count], replica_rate))
    ++count;
  return count;
}

struct ThinnedLoad : Load {
  std::vector<std::size_t> stand_ins;  // for each original step, the step of `rates` that represents it
};

ThinnedLoad thin_load(const Load& load, const Grid& grid, double replica_rate, double group_rate) {
  const std::size_t length = std::max<std::size_t>(1, grid.steps_in(kStretchSeconds));
  const bool is_long = load.rates.size() > grid.steps_in(kUnthinnedSecondsMax);
  const std::vector<Stretch> stretches = stretches_of(load, length, group_rate);
  ThinnedLoad thinned;
  for (std::size_t first = 0; first < stretches.size();) {
    const auto run = std::span(stretches).subspan(first, is_long ? alike_run(stretches, first, replica_rate) : 1);
    const Stretch busiest = std::ranges::max(run, {}, &Stretch::mean);
    for (std::size_t i = 0; i < run.size() * busiest.rates.size(); ++i)
      thinned.stand_ins.push_back(thinned.rates.size() + i % busiest.rates.size());
    thinned.rates.insert(thinned.rates.end(), busiest.rates.begin(), busiest.rates.end());
    thinned.speeds.insert(thinned.speeds.end(), busiest.speeds.begin(), busiest.speeds.end());
    first += run.size();
  }
  return thinned;
}

// The rate around a step, which a burst of one or two steps does not raise.
double surrounding_rate(const Values& rates, std::size_t step) {
  const std::size_t first = step - std::min<std::size_t>(step, 2), last = std::min(rates.size(), step + 3);
  Values near(rates.begin() + static_cast<std::ptrdiff_t>(first), rates.begin() + static_cast<std::ptrdiff_t>(last));
  std::ranges::sort(near);
  return near[near.size() / 2];
}

// What the simulator gets.
struct TimedLoad {
  timeseries::Series rates;
  Values speeds;  // for each point
};

TimedLoad timed(const Load& load, const Grid& grid, bool shortens_bursts) {
  const std::int64_t burst_ms = shortest_burst_ms(grid.step_ms);
  const double shortening = static_cast<double>(grid.step_ms) / static_cast<double>(burst_ms);
  TimedLoad result;
  for (std::size_t step = 0; step < load.rates.size(); ++step) {
    const auto add = [&](std::int64_t after_ms, double rate) {
      result.rates.points.push_back({static_cast<std::int64_t>(step) * grid.step_ms + after_ms, rate});
      result.speeds.push_back(load.speeds[step]);
    };
    const double rate = load.rates[step], usual = shortens_bursts ? surrounding_rate(load.rates, step) : rate;
    const double height = usual + shortening * (rate - usual);
    if (height > kBurstFactor * usual) {
      add(0, height);
      add(burst_ms, usual);
    } else {
      add(0, rate);
    }
  }
  result.rates.points.push_back({std::ssize(load.rates) * grid.step_ms, load.rates.back()});
  return result;
}

// A history cannot show whether a burst filled its step. A shorter one can make the scaler keep more replicas in
// reserve, so the outcome that costs more counts.
simulator::Outcome costlier_outcome(const simulator::Policy& policy, const simulator::Workload& workload,
                                    const Load& load, const Grid& grid, double target_ms) {
  const auto simulate = [&](const TimedLoad& one) {
    return simulator::simulate(policy, one.rates, workload, {.target_ms = target_ms, .speeds = one.speeds});
  };
  const TimedLoad even = timed(load, grid, false), bursty = timed(load, grid, true);
  simulator::Outcome outcome = simulate(even);
  if (bursty.speeds.size() == even.speeds.size()) return outcome;
  simulator::Outcome other = simulate(bursty);
  return other.replica_hours > outcome.replica_hours ? std::move(other) : std::move(outcome);
}

}  // namespace

std::int64_t shortest_burst_ms(std::int64_t step_ms) {
  // With a smaller part of a long step, the noise of any load would become high bursts.
  constexpr std::int64_t kUsualBurstMs = 20'000;
  return std::clamp(kUsualBurstMs, step_ms / 6, step_ms / 3);
}

double useful_replicas(const simulator::Policy& policy, const simulator::Workload& workload) {
  const double replicas_max = std::max(1, policy.spec.max_replica_count);
  if (policy.shared_queues) return replicas_max;
  return std::min(replicas_max, 1 / (workload.hot_share + (1 - workload.hot_share) / workload.partitions));
}

Simulated simulate_thinned(const simulator::Policy& policy, const simulator::Workload& workload, const Load& load,
                           const Grid& grid, double target_ms) {
  const ThinnedLoad thinned =
      thin_load(load, grid, workload.capacity, workload.capacity * useful_replicas(policy, workload));
  const simulator::Outcome outcome = costlier_outcome(policy, workload, thinned, grid, target_ms);

  Values replicas(thinned.rates.size()), late(thinned.rates.size());
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    const auto sample_at = [&](std::size_t step) {
      const std::int64_t at_ms = static_cast<std::int64_t>(step) * grid.step_ms;
      return std::ranges::upper_bound(outcome.samples, at_ms, {}, &simulator::Sample::at_ms) - 1;
    };
    const std::span samples(sample_at(i), std::max(sample_at(i) + 1, sample_at(i + 1)));
    for (const simulator::Sample& sample : samples) {
      replicas[i] += sample.replicas / static_cast<double>(samples.size());
      late[i] += sample.oldest_age_ms > target_ms ? std::max(1, sample.replicas) : 0;
    }
  }
  // The simulator counts the late messages of the whole run. They are spread over the times at which any were late.
  const double all_late = outcome.late_share.value_or(0) * sum_of(thinned.rates), weights = sum_of(late);
  Simulated simulated;
  for (const std::size_t stand_in : thinned.stand_ins) {
    simulated.replicas.push_back(replicas[stand_in]);
    simulated.late.push_back(weights > 0 ? all_late * late[stand_in] / weights : all_late / std::ssize(late));
  }
  return simulated;
}

}  // namespace gantry::survey
