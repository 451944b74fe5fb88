// A made-up week of a small shop's consumer groups, for trying a survey without a Prometheus.
#pragma once

#include "survey/history.h"

namespace gantry::survey {

// The result is always the same.
std::vector<GroupHistory> example_histories();

}  // namespace gantry::survey
