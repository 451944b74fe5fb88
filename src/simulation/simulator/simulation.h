// Runs scaling::step(), the decision code of `gantry up`, against a modelled workload or recorded lag.
#pragma once

#include <limits>

#include "simulator/model.h"
#include "timeseries/series.h"

namespace gantry::simulator {

inline constexpr std::int64_t kSamplesMax = 1'000'000;  // over all policies; a longer run keeps every n-th sample
inline constexpr std::int64_t kSyncsMax = 10'000'000;   // of one policy; callers reject longer runs

// What a search is looking for. A run is of no use once it is certain to exceed either value.
struct Cutoff {
  double late_share = 1;
  double replica_hours = std::numeric_limits<double>::infinity();
};

struct RunOptions {
  std::optional<double> target_ms{};  // messages that wait longer are late
  std::int64_t samples_max = kSamplesMax;
  std::vector<Cutoff> cutoffs{};  // the run ends when it has exceeded all of them
  std::vector<double> speeds{};   // of the replicas, as a share of their capacity, from each point of the load on
};

// Runs until the last point of `load`. By default it starts with the replicas that carry the first rate.
Outcome simulate(const Policy& policy, const timeseries::Series& load, Workload workload,
                 const RunOptions& options = {});

// The lag does not react to the replicas, which are ready at once. Delay targets do not apply: there are no rates.
Outcome replay(const Policy& policy, const timeseries::Series& readings, const Workload& workload,
               const RunOptions& options = {});

}  // namespace gantry::simulator
