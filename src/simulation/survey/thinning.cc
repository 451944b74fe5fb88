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
constexpr double kAlikeShare = 0.15;
constexpr double kAlikeReplicas = 0.2;  // A difference of less work than this never matters.

struct Stretch {
  std::span<const double> rates;
  double mean = 0;
  double peak = 0;
  bool has_backlog = false;  // even with the most replicas
};

std::vector<Stretch> stretches_of(const Values& rates, std::size_t length, double group_rate) {
  std::vector<Stretch> stretches;
  double backlog = 0;
  for (std::size_t first = 0; first < rates.size(); first += length) {
    const auto own = std::span(rates).subspan(first, std::min(length, rates.size() - first));
    Stretch stretch{own, sum_of(own) / static_cast<double>(own.size()), std::ranges::max(own), backlog > 0};
    for (const double rate : own) backlog = std::max(0.0, backlog + rate - group_rate);
    stretch.has_backlog |= backlog > group_rate;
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

struct ThinnedLoad {
  Values rates;
  std::vector<std::size_t> stand_ins;  // for each original step, the step of `rates` that represents it
};

ThinnedLoad thin_load(const Values& rates, const Grid& grid, double replica_rate, double group_rate) {
  const std::size_t length = std::max<std::size_t>(1, grid.steps_in(kStretchSeconds));
  const bool is_long = rates.size() > grid.steps_in(kUnthinnedSecondsMax);
  const std::vector<Stretch> stretches = stretches_of(rates, length, group_rate);
  ThinnedLoad thinned;
  for (std::size_t first = 0; first < stretches.size();) {
    const auto run = std::span(stretches).subspan(first, is_long ? alike_run(stretches, first, replica_rate) : 1);
    const auto busiest = std::ranges::max(run, {}, &Stretch::mean).rates;
    for (std::size_t i = 0; i < run.size() * busiest.size(); ++i)
      thinned.stand_ins.push_back(thinned.rates.size() + i % busiest.size());
    thinned.rates.insert(thinned.rates.end(), busiest.begin(), busiest.end());
    first += run.size();
  }
  return thinned;
}

}  // namespace

double useful_replicas(const simulator::Policy& policy, const simulator::Workload& workload) {
  const double replicas_max = std::max(1, policy.spec.max_replica_count);
  if (policy.shared_queues) return replicas_max;
  return std::min(replicas_max, 1 / (workload.hot_share + (1 - workload.hot_share) / workload.partitions));
}

Simulated simulate_thinned(const simulator::Policy& policy, const simulator::Workload& workload, const Values& rates,
                           const Grid& grid, double target_ms) {
  const ThinnedLoad thinned =
      thin_load(rates, grid, workload.capacity, workload.capacity * useful_replicas(policy, workload));
  timeseries::Series load;
  for (const double rate : thinned.rates) load.points.push_back({std::ssize(load.points) * grid.step_ms, rate});
  load.points.push_back({std::ssize(load.points) * grid.step_ms, thinned.rates.back()});
  const simulator::Outcome outcome = simulator::simulate(policy, load, workload, {target_ms});

  Values replicas(thinned.rates.size()), late(thinned.rates.size());
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    const auto sample_at = [&](std::size_t step) {
      return std::ranges::upper_bound(outcome.samples, load.points[step].at_ms, {}, &simulator::Sample::at_ms) - 1;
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
