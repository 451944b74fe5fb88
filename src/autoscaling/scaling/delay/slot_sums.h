// How much of a load the busiest consumer can get, when whole slots of partitions are assigned to consumers.
#pragma once

#include <algorithm>
#include <functional>
#include <numeric>
#include <vector>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

class SlotSums {
 public:
  // `value_of` returns the load of a PartitionFlow.
  template <class Function>
  SlotSums(const Flow& flow, Function value_of) : shared_(flow.shared), sums_(flow.slots) {
    for (const PartitionFlow& partition : flow.partitions) sums_[partition.slot] += std::invoke(value_of, partition);
    if (!std::ranges::is_sorted(sums_, std::greater())) std::ranges::sort(sums_, std::greater());
    std::partial_sum(sums_.begin(), sums_.end(), sums_.begin());
  }

  double total() const { return sums_.back(); }
  double largest(int32_t slots) const { return sums_[slots - 1]; }

  // The load of the consumer with the most slots, if it is assigned the largest ones. `consumers` is positive.
  double busiest(int32_t consumers) const {
    return shared_ ? total() / consumers : largest(most_partitions(static_cast<int32_t>(sums_.size()), consumers));
  }

 private:
  bool shared_;
  std::vector<double> sums_;  // element i is the sum of the i + 1 largest slots
};

}  // namespace gantry::scaling
