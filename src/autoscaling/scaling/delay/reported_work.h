// Derives the work of a message, and an upper bound of the capacity, from what the consumers say about themselves.
//
// Threads / handling time is only an upper bound, because a connection pool or a CPU limit shows in the handling time
// only once it is saturated.
#pragma once

#include <map>
#include <optional>

#include "scaling/delay/noisy_mean.h"
#include "scaling/delay/offset_history.h"

namespace gantry::scaling {

class ReportedWork {
 public:
  // Takes in the sample's reports, and sets the weights of `flow`'s partitions. Times must not decrease.
  void weigh(const FlowSample& sample, Flow& flow);

  // Call after weigh() and OffsetHistory::add(). The capacity of one replica by the members' threads, or else by the
  // busy share. Empty if neither has been reported lately.
  std::optional<double> capacity(const FlowSample& sample, const OffsetHistory& history, const Flow& flow,
                                 int32_t consumers_per_replica);

  bool knows_threads() const { return unit_topic_.has_value(); }

 private:
  void measure_busy_share(double busy_share, const OffsetHistory& history, const Flow& flow);

  std::map<int32_t, NoisyMean> handling_s_;  // by topic
  // Its messages have the weight 1. It never changes, so that rates from different times can be compared.
  std::optional<int32_t> unit_topic_;
  double threads_ = 0;        // of one member, without those that are busy with other topics
  NoisyMean replica_time_s_;  // for one message, from the busy share
  double now_s_ = 0;
  double step_s_ = 0;
  double reported_s_ = 0;
};

}  // namespace gantry::scaling
