// Chooses the step of a cluster's queries. One that is shorter than the exporter's interval would show false bursts.
#pragma once

#include "survey/queries.h"

namespace gantry::survey {

// What the hours with the most samples and with the most changes had of them; 0: unknown.
struct HourlyCounts {
  double samples = 0;
  double changes = 0;
};

// At least `step_ms`, and a multiple of the interval unless it is several times as long.
std::int64_t step_for(std::int64_t step_ms, const HourlyCounts& counts);

// The same range in that step. A step that the user chose is raised only for the scrape interval, because batches can
// look like an exporter that collects rarely.
Result<Grid> grid_for(const RunQuery& run, const Scope& scope, const Grid& grid, bool is_step_chosen);

}  // namespace gantry::survey
