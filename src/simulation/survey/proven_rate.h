// The rate that one member has certainly handled. Offsets also advance without work, by a reset or a filter, so a rate
// counts only if it lasted, and if it either recurred or was measured in a backlog.
#pragma once

#include "survey/history.h"

namespace gantry::survey {

struct ProvenRate {
  double per_member = 0;              // messages a second; 0: the history proves none
  bool is_measured = false;           // The members were behind at this rate. Otherwise it is a lower bound.
  bool rests_on_one_backlog = false;  // Nothing else shows half of this rate.
};

// `workers` has the members that could work in each step, or NaN.
ProvenRate proven_rate(const Flow& flow, const Values& workers, const Grid& grid);

// For each step, the members' speed as a share of `per_member`. It is below 1 only in a slow spell, in which they were
// behind and handled clearly less.
Values speeds_of(const Flow& flow, const Values& workers, const Grid& grid, double per_member);

}  // namespace gantry::survey
