// The adapter for classic Kafka groups that rebalance cooperatively: Kafka Streams, and Java's cooperative sticky assignor.
//
// Such a member goes on handling records during a rebalance, and takes each of its steps only between two polls. Once a
// poll holds 30 s of work, the others' SyncGroup requests time out, and the rebalance starts again and again. So the
// group must grow before it has a backlog, and cannot wait for one to measure its capacity.
#pragma once

#include "scaling/delay/evidence/proven_rate.h"

namespace gantry::scaling {

// Whether a rebalance under a backlog would take too long, for members that handle `rate` records a second.
bool has_long_polls(int32_t poll_records, double rate, double target_s);

class CooperativeGroup {
 public:
  explicit CooperativeGroup(int32_t consumers_per_replica) : consumers_per_replica_(consumers_per_replica) {}

  // Call once `flow` has its backlog. Empty for other groups, and for members that finish even a full poll quickly.
  std::optional<SingleStep> read(const FlowSample& sample, const OffsetHistory& history, const Flow& flow);

  ProvenRate& proven() { return proven_; }

 private:
  // A scale-out for which only a lower bound of the capacity was known.
  struct BlindStep {
    int32_t from = 0;
    double at_s = 0;
    bool has_kept_up = false;  // Commits have shown that since.
  };
  struct Batch {
    double rate = 0;  // in the period in which it arrived
    double at_s = 0;  // of the last similar one
  };

  // The arrival rate after a rise above `covered` that neither chance nor a batch explains, or nothing.
  std::optional<double> risen_rate(const OffsetHistory& history, double covered, double usual);
  double busiest_share(const Flow& flow, int32_t replicas) const;
  LowerBound safe_rate(const Flow& flow) const;
  bool can_await_commit(const OffsetHistory& history, const Flow& flow, LowerBound proven, double rate) const;
  void follow_blind_step(const OffsetHistory& history, const Flow& flow);

  int32_t consumers_per_replica_;
  int32_t poll_records_ = 0;
  ProvenRate proven_;
  std::optional<BlindStep> blind_;  // until the group is back at its earlier size, or for a day
  Batch batch_;                     // the largest recent one
};

}  // namespace gantry::scaling
