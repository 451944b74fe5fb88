// Turns the results of a plan's queries into the histories of groups, and into the load of topics.
#pragma once

#include "survey/history.h"
#include "survey/plan.h"
#include "timeseries/series.h"

namespace gantry::survey {

inline constexpr std::size_t kGroupTopicsMax = 200;  // A group with more, such as a mirror, gets no figure.

// Has an element for each group. If the server finds a query too large (resource_exhausted), the groups are read one by
// one. Those that fail have the cause.
std::vector<GroupHistory> read_batch(const RunQuery& run, const Batch& batch);

// The messages a second in these topics together, without the steps that any of them lacks.
// Errors: not_found if that leaves none, and those of the query.
Result<timeseries::Series> read_arrivals(const RunQuery& run, const Batch& cluster, const Names& topics);

}  // namespace gantry::survey
