// Derives each partition's wait and deadlines from its offsets, and finds the partitions that do not advance.
#pragma once

#include "scaling/delay/offset_history.h"

namespace gantry::scaling {

// Sets each partition's slot, backlog, wait_s, due_rate, idle_s, behind and stalled. `flow` must have its rates, shares
// and size, and the capacity of the previous reading.
void measure_waits(const TimeScales& scales, const FlowSample& sample, const OffsetHistory& history, Flow& flow);

// Marks the stalled partitions that are not just waiting for their turn: a poison message, an offset that a hung
// message pins, or a member that has gone without leaving the group.
void find_blocked(const TimeScales& scales, Flow& flow);

}  // namespace gantry::scaling
