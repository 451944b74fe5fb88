// The recent offsets of a group's partitions. They tell when each waiting message arrived.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

class OffsetHistory {
 public:
  static constexpr double kJitter = 0.03;  // Periodic readings come slightly early as often as late.

  struct Offsets {
    double produced = 0;
    double consumed = 0;
    float commit_age_s = 0;  // the estimated time since `consumed` was committed, up to the commit interval
    float idle_s = 0;        // how long it has had lag and no commit, at least
  };
  struct Point {
    double at_s = 0;
    double produced = 0;  // in all partitions
    double work = 0;      // the same with each message's weight, and the unseen arrivals; only differences count
    std::vector<Offsets> partitions;
  };

  // Times must not decrease. Returns false if the history starts again: after a long gap, a change of the partitions
  // or a truncated log. Older points are kept further apart, which limits their number to about 100.
  // `flow` must have its time scales and weights.
  bool add(const FlowSample& sample, const Flow& flow);

  // How long the typical partition had lag and no commit before its last commits. It is 0 if the consumers commit
  // between any two readings. It falls only slowly, because a rebalance adds commits.
  double typical_commit_gap_s() const { return typical_gap_s_; }

  const std::vector<Point>& points() const { return points_; }  // oldest first; never empty after add()
  const Point& now() const { return points_.back(); }
  // The newest point that is about `span_s` older than `to`, or more. Null if there is none.
  const Point* before(const Point& to, double span_s) const { return newest_until(to.at_s - span_s * (1 - kJitter)); }

  // The messages a second that a partition consumed between its last commits before two points.
  static double consume_rate(const Point& from, const Point& to, size_t partition);
  // The same for all partitions, each with its weight.
  static double work_rate(const Point& from, const Point& to, const Flow& flow);

  // The end offset `age_s` ago. Before the history began, the partition's mean rate is assumed.
  double produced_at(size_t partition, double age_s) const;
  // The age of the message after `offset`, under the same assumption. It is 0 if there is none.
  double age_at(size_t partition, double offset) const;

 private:
  const Point* newest_until(double at_s) const;
  bool continues(const FlowSample& sample, double at_s) const;
  void add_unseen(const UnseenArrivals& unseen, double weight, double at_s);
  double mean_rate(size_t partition) const;
  void thin_out(const TimeScales& scales);

  std::vector<Point> points_;
  double typical_gap_s_ = 0;
  std::vector<std::array<float, 2>> commit_gaps_s_;  // the last two of each partition
};

}  // namespace gantry::scaling
