// How much of a load the busiest consumer gets, when whole slots of partitions are assigned to consumers.
#pragma once

#include <algorithm>
#include <functional>
#include <numeric>
#include <vector>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

class SlotSums {
 public:
  static constexpr double kRelievedFactor = 1.25;

  // `value_of` returns the load of a PartitionFlow. If the assignment is unknown, one consumer gets the busiest slots.
  template <class Function>
  SlotSums(const Flow& flow, Function value_of) : shared_(flow.shared), slots_(flow.slots), sums_(flow.slots + 1) {
    for (const PartitionFlow& partition : flow.partitions)
      sums_[partition.slot + 1] += std::invoke(value_of, partition);
    if (!flow.assigns_ranges) std::sort(sums_.begin() + 1, sums_.end(), std::greater());
    std::partial_sum(sums_.begin(), sums_.end(), sums_.begin());
  }

  double total() const { return sums_.back(); }

  // The total if no slot counted for more than `limit`.
  double total_up_to(double limit) const {
    double sum = 0;
    for (int32_t slot = 0; slot < slots_; ++slot) sum += std::min(limit, sum_of(slot, slot + 1));
    return sum;
  }

  // `consumers` is positive, here and below.
  double busiest(int32_t consumers) const {
    if (shared_) return total() / consumers;
    double most = 0;
    for (int32_t i = 0; i < std::min(consumers, slots_); ++i)
      most = std::max(most, sum_of(first_slot(i, consumers), first_slot(i + 1, consumers)));
    return most;
  }

  // Whether a consumer exceeds `capacity`, and more consumers would relieve it. No size divides a slot, so a consumer
  // has been relieved enough once its load is within a factor of its largest slot's. That factor is `fitting_factor` if
  // the slot alone is within the capacity.
  bool needs_more_than(int32_t consumers, double capacity, double fitting_factor = kRelievedFactor) const {
    for (int32_t i = 0; i < std::min(consumers, slots_); ++i) {
      const int32_t first = first_slot(i, consumers), end = first_slot(i + 1, consumers);
      const double load = sum_of(first, end);
      if (load <= capacity) continue;
      double largest = 0;
      for (int32_t slot = first; slot < end; ++slot) largest = std::max(largest, sum_of(slot, slot + 1));
      if (load > (largest > capacity ? kRelievedFactor : fitting_factor) * largest) return true;
    }
    return false;
  }

 private:
  double sum_of(int32_t first, int32_t end) const { return sums_[end] - sums_[first]; }
  // The first consumers get one slot more.
  int32_t first_slot(int32_t consumer, int32_t consumers) const {
    return consumer * (slots_ / consumers) + std::min(consumer, slots_ % consumers);
  }

  bool shared_;
  int32_t slots_;
  std::vector<double> sums_;  // element i is the sum of the first i slots
};

}  // namespace gantry::scaling
