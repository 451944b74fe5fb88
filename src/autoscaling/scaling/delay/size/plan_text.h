// Puts the planner's numbers into words, so that a reader can check a decision by hand.
#pragma once

#include <string>
#include <vector>

#include "scaling/delay/size/planner.h"

namespace gantry::scaling {

// One step of the arithmetic in each line.
std::vector<std::string> plan_lines(const Plan& plan, const Situation& situation, const ArrivalLog& log);

// Follows "because". It is empty if the arrivals and the capacity explain the size. `weight` is that of a message.
std::string plan_reason(const Plan& plan, const Situation& situation, double weight);

}  // namespace gantry::scaling
