// Simulates a long load in a fraction of the time. Of several successive stretches that are alike, only the busiest is
// simulated, and it counts for all of them. Bursts, steep changes and backlogs keep their full length.
#pragma once

#include "simulator/model.h"
#include "survey/queries.h"

namespace gantry::survey {

struct Simulated {
  double replica_hours = 0;
  double late_share = 0;
  Values replicas;  // the mean in each step
};

// `rates` has the messages a second in each step. A load of up to two days is simulated in full.
Simulated simulate_thinned(const simulator::Policy& policy, const simulator::Workload& workload, const Values& rates,
                           const Grid& grid, double target_ms);

}  // namespace gantry::survey
