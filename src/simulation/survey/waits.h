// How long a group's messages waited, as recorded and by plain queue arithmetic.
#pragma once

#include "survey/history.h"

namespace gantry::survey {

// An exporter's lag includes messages that are handled but not yet committed, and in each of `marker_partitions` the
// marker that ends a transaction. Lowers the lag by what it usually has of both while the load is light.
// Returns the commit interval in seconds that this lag shows.
double leave_out_handled_lag(Flow& flow, std::int32_t marker_partitions, const Grid& grid);

// The arrivals around each point whose wait the record shows, and those of them that waited longer than the target.
struct Waits {
  Values late;
  double all = 0;

  // `flow` is consumed in order. `members` is NaN for the steps that it does not cover.
  void add(const Flow& flow, const Values& members, const Grid& grid, double target_s);
  double late_share() const { return all > 0 ? sum_of(late) / all : 0; }
};

// The same arrivals at members that can handle `capacities` messages in each step. After a step whose capacity is NaN,
// it starts again with the recorded lag. A backlog that a reset of the offsets skipped is skipped here too.
Flow replay(const Flow& recorded, const Values& capacities);

}  // namespace gantry::survey
