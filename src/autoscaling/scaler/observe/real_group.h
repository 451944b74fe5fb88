// What the offsets of a real consumer group show: its arrivals, its late messages and its least capacity. Pure.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "scaling/delay/flow_estimator.h"
#include "scaling/delay_options.h"

namespace gantry::scaler {

class RealGroup {
 public:
  // `first` is the reading from which the counts start.
  RealGroup(const scaling::DelayOptions& options, const scaling::FlowSample& first);

  struct Interval {
    double arrived = 0;
    double consumed = 0;
    double late = 0;  // messages that have passed the delay target before their handling started
  };

  // False after a change of the partitions or of the consume mode.
  bool continues_with(const scaling::FlowSample& sample) const;
  // The counts since the previous sample. `replicas` consume the group.
  Interval add(const scaling::FlowSample& sample, double replicas);

  // Partitions that one consumer gets together count as one. A group that shares its queues has one in all.
  std::size_t slots() const { return recent_arrivals_.size(); }
  const std::vector<double>& lags() const { return lags_; }  // by slot
  std::vector<double> arrival_weights() const;               // by slot; even, until enough messages show otherwise
  double least_capacity() const { return std::max(proven_capacity_, recent_capacity_); }  // a second, of one replica

 private:
  struct Offsets {
    std::int64_t at_ms = 0;
    std::vector<double> produced;  // by partition
  };
  struct Consumed {
    std::int64_t at_ms = 0;
    double by_busiest_replica = 0;
  };

  double produced_at(double at_ms, std::size_t partition, const scaling::FlowSample& sample) const;
  double count_late(const scaling::FlowSample& sample);
  void measure_capacity(const scaling::FlowSample& sample, double consumed, double replicas);

  scaling::DelayOptions options_;
  scaling::FlowEstimator estimator_{options_};  // tells waiting messages from running ones
  bool shared_;
  std::int64_t at_ms_;
  std::vector<scaling::PartitionOffsets> last_;
  std::vector<double> lags_;
  std::vector<double> recent_arrivals_;  // by slot, fading
  Offsets first_;
  std::deque<Offsets> history_;    // about 50 readings that span the delay target
  std::vector<double> judged_;     // by partition: the offset up to which messages were on time or counted
  std::deque<Consumed> consumed_;  // a running total, over the last minute or ten commits
  double proven_capacity_ = 0;     // the most in any such window
  double recent_capacity_ = 0;     // in the current one, which may still be shorter
};

}  // namespace gantry::scaler
