// What is known of a trigger's topics while some of their evidence is missing. Pure.
#pragma once

#include <optional>
#include <vector>

#include "backlog/reading.h"
#include "base/error.h"

namespace gantry::triggers {

// The most serious gap. Empty if the sum of the lags is complete, or unknown.
std::optional<lag::Gap> gap_in(const std::vector<Result<lag::LagReading>>& readings);

// For readings with a gap: the sums count only the queues that were read. A topic that was not read at all is empty.
std::vector<Result<lag::LagReading>> known_parts(const std::vector<Result<lag::LagReading>>& readings);

}  // namespace gantry::triggers
