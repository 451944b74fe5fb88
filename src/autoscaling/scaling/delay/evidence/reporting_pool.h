// The adapter for thread pools that report their work, as RocketMQ's Java and Go push consumers do.
//
// A report separates running messages from waiting ones, so a slow message is no backlog. Threads / handling time is
// only an upper bound of the capacity, because a connection pool or a CPU limit shows in the handling time only once it
// is saturated.
#pragma once

#include <map>

#include "scaling/delay/evidence/noisy_mean.h"
#include "scaling/delay/evidence/offset_history.h"

namespace gantry::scaling {

class ReportingPool {
 public:
  explicit ReportingPool(int32_t consumers_per_replica) : consumers_per_replica_(consumers_per_replica) {}

  // Takes in the sample's reports, and sets the weights of `flow`'s partitions. Times must not decrease.
  void weigh(const FlowSample& sample, Flow& flow);

  // Corrects the backlogs that the offsets suggest. Returns whether a recent report covers each partition.
  static std::vector<bool> bound_backlogs(const FlowSample& sample, const OffsetHistory& history, Flow& flow);
  // Sets the members of `flow` that come from threads and handling times.
  void bound_capacity(const FlowSample& sample, Flow& flow);

  // Whether the reports bound the capacity, so that it need not be measured from offsets that slow messages distort.
  bool bounds_capacity() const { return pool_.threads > 0 && pool_.batch_max == 1; }
  // A busy member's queues also stand still at times, but only briefly compared with their wait.
  static bool is_blocked(const PartitionFlow& partition) { return 2 * partition.idle_s > partition.oldest_s; }

 private:
  struct Seen {
    double first_s = 0;
    double last_s = 0;
  };

  double warm_handling_s(const FlowSample& sample);

  int32_t consumers_per_replica_;
  std::map<uint64_t, Seen> members_;      // that have reported lately
  std::map<int32_t, NoisyMean> weights_;  // by topic
  // Its messages have the weight 1. It never changes, so that rates from different times can be compared.
  std::optional<int32_t> unit_topic_;
  NoisyMean unit_s_;            // its handling time
  MemberReport pool_;           // the settings of the last report that stated its threads
  double threads_ = 0;          // of one member, without those that are busy with other topics
  double calm_handling_s_ = 0;  // while the group kept up
  double now_s_ = 0;
  double reported_s_ = 0;
};

}  // namespace gantry::scaling
