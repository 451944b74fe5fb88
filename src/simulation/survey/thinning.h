// Simulates a long load in a fraction of the time. Of several successive stretches that are alike, only the busiest is
// simulated, and it counts for all of them. Bursts, steep changes and backlogs keep their full length.
#pragma once

#include "simulator/model.h"
#include "survey/queries.h"

namespace gantry::survey {

// Each has a value for every step.
struct Simulated {
  Values replicas;  // the mean
  Values late;      // the messages a second that were handled late
};

// The most work that the group can do, in replicas. Its busiest partition limits that.
double useful_replicas(const simulator::Policy& policy, const simulator::Workload& workload);

// `rates` has the messages a second in each step. A load of up to two days is simulated in full.
Simulated simulate_thinned(const simulator::Policy& policy, const simulator::Workload& workload, const Values& rates,
                           const Grid& grid, double target_ms);

}  // namespace gantry::survey
