// Simulates a long load in a fraction of the time. Of several successive stretches that are alike, only the busiest is
// simulated, and it counts for all of them. Bursts, steep changes, backlogs and slow spells keep their length.
#pragma once

#include "simulator/model.h"
#include "survey/queries.h"

namespace gantry::survey {

// A burst is taken to have lasted for at least this part of its step.
std::int64_t shortest_burst_ms(std::int64_t step_ms);

// Each has a value for every step.
struct Load {
  Values rates;   // messages a second
  Values speeds;  // of the replicas, below 1 in a slow spell
};

// The same.
struct Simulated {
  Values replicas;  // the mean
  Values late;      // the messages a second that were handled late
};

// The most work that the group can do, in replicas. Its busiest partition limits that.
double useful_replicas(const simulator::Policy& policy, const simulator::Workload& workload);

// A load of up to two days is simulated in full.
Simulated simulate_thinned(const simulator::Policy& policy, const simulator::Workload& workload, const Load& load,
                           const Grid& grid, double target_ms);

}  // namespace gantry::survey
