// Adds a workload's chart values to those of earlier workloads. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace gantry::init {

// Returns the new text of `file`. Lists are joined, and an item of `added` replaces one of the same name. Any other
// value of `existing` stays, because the user may have edited it. Errors: invalid_argument.
Result<std::string> merge_values(std::string_view existing, const std::string& added, const std::string& file);

}  // namespace gantry::init
