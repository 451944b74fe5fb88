// Removes the false bursts that an exporter's own clock causes. An exporter that collects every 45 s and is scraped
// every minute shows 45, 45 and 90 s of messages in successive steps, so an even load looks like pulses.
#pragma once

#include "survey/queries.h"

namespace gantry::survey {

// The number of the exporter's collections in each step. It is empty unless whole numbers of collections, at most
// `cycle_max_s` apart, explain most of the jumps in `messages`.
Values collections_by_step(const Values& messages, const Grid& grid, double cycle_max_s);

// Gives each step the usual messages of the collections that it lacks, and takes those of its extra ones. A true burst
// keeps its step and its size.
void even_out_collections(Values& messages, const Values& collections);

}  // namespace gantry::survey
