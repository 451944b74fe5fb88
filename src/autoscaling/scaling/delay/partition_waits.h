// Derives how long each partition's messages wait for a thread.
//
// A committed offset gives only an upper bound, because one slow message holds it back while later ones are handled.
// A member's report shows which messages have started. Without one, a partition whose offset has stood still is taken
// to wait as long as the rest of the group.
#pragma once

#include "scaling/delay/offset_history.h"

namespace gantry::scaling {

// Sets everything in each PartitionFlow but its weight, rates and share, and the group's slots, backlog and partitions
// behind. `flow` must have its rates, shares and size, and the capacity of the previous reading. Without
// `sets_aside`, every partition's lag counts.
void measure_waits(const FlowSample& sample, const OffsetHistory& history, bool sets_aside, Flow& flow);

// Whether the partition's offset stood still for much of its wait in the last `within_s`, as behind one slow message.
// Call it after measure_waits.
bool stall_explains_wait(const OffsetHistory& history, const Flow& flow, size_t partition, double within_s);

}  // namespace gantry::scaling
