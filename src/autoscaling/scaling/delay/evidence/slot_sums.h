// How much of a load the busiest consumer gets, when whole slots of partitions are assigned to consumers.
#pragma once

#include <algorithm>
#include <functional>
#include <limits>
#include <numeric>
#include <vector>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

class SlotSums {
 public:
  // `value_of` returns the load of a PartitionFlow. If the assignment is unknown, one consumer gets the busiest slots.
  template <class Function>
  SlotSums(const Flow& flow, Function value_of) : shared_(flow.shared), slots_(flow.slots), sums_(flow.slots + 1) {
    for (const PartitionFlow& partition : flow.partitions)
      sums_[partition.slot + 1] += std::invoke(value_of, partition);
    if (!flow.assigns_ranges) std::sort(sums_.begin() + 1, sums_.end(), std::greater());
    std::partial_sum(sums_.begin(), sums_.end(), sums_.begin());
  }

  double total() const { return sums_.back(); }

  // `consumers` is positive. The search ends at the first consumer with more than `limit`.
  double busiest(int32_t consumers, double limit = std::numeric_limits<double>::infinity()) const {
    if (shared_) return total() / consumers;
    double most = 0;
    for (int32_t i = 0, first = 0; first < slots_ && most <= limit; ++i) {
      const int32_t end = first + slots_ / consumers + (i < slots_ % consumers ? 1 : 0);
      most = std::max(most, sums_[end] - sums_[first]);
      first = end;
    }
    return most;
  }

 private:
  bool shared_;
  int32_t slots_;
  std::vector<double> sums_;  // element i is the sum of the first i slots
};

}  // namespace gantry::scaling
