// Turns a recorded sum of offsets into the messages of each step. An offset is a gauge: it steps back after a failover
// or a reset, a part of the sum can be missing, and Prometheus repeats the last sample when scrapes stop.
#pragma once

#include "survey/queries.h"

namespace gantry::survey {

// The result has the messages from each point to the next one, so it is one shorter. A short gap gets an even share of
// the messages in it. A longer one is unknown.
Values messages_by_step(Values offsets, const Grid& grid);

// Gives the points of each short gap the higher of the values around it.
void bridge_gaps(Values& values, const Grid& grid);

}  // namespace gantry::survey
