// Adds counts that come from a peer, which can claim any number.
#pragma once

#include <cstdint>
#include <limits>

namespace gantry {

// The largest value stands for any overflow.
constexpr std::int64_t saturating_sum(std::int64_t first, std::int64_t second) {
  std::int64_t sum = 0;
  return __builtin_add_overflow(first, second, &sum) ? std::numeric_limits<std::int64_t>::max() : sum;
}

}  // namespace gantry
