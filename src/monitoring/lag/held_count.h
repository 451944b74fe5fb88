// Decides what each member of a POP group is taken to hold, from its last report and the deliveries since. README.md has
// the table of these rules. Pure.
#pragma once

#include <string>

#include "backlog/held_by_pop.h"
#include "lag/deliveries.h"
#include "lag/member_state.h"

namespace gantry::lag {

// `deliveries` must include this reading's offsets.
Held count_held(const std::string& topic, const std::string& group, const GroupReports& reports, Deliveries& deliveries,
                ReportTime now);

}  // namespace gantry::lag
