// How the time limits of a change of master grow with a broker's tables. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "controller/metadata/broker_metadata.h"

namespace gantry::controller {

// Added to the limit of a step that reads and compares all of `metadata`: 1 s for each 2,000 entries, up to 15 s.
inline std::int64_t extra_copy_ms(const BrokerMetadata& metadata) {
  return std::min<std::int64_t>(std::ssize(metadata.entries) / 2, 15'000);
}

}  // namespace gantry::controller
