// The recent offsets of a group's partitions. They tell when each waiting message arrived.
#pragma once

#include <cstdint>
#include <vector>

#include "scaling/delay/flow.h"
#include "scaling/delay/time_scales.h"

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
    double produced = 0;  // these two in all partitions
    double consumed = 0;
    std::vector<Offsets> partitions;
  };

  explicit OffsetHistory(const TimeScales& scales) : scales_(scales) {}

  // Times must not decrease. Returns false if the history starts again: after a long gap, a change of the partitions
  // or a truncated log. Older points are kept further apart, which limits their number to about 100.
  bool add(const FlowSample& sample);

  const std::vector<Point>& points() const { return points_; }  // oldest first; never empty after add()
  const Point& now() const { return points_.back(); }
  // The newest point that is about `span_s` older than `to`, or more. Null if there is none.
  const Point* before(const Point& to, double span_s) const { return newest_until(to.at_s - span_s * (1 - kJitter)); }

  // The end offset `age_s` ago. Before the history began, the partition's mean rate is assumed.
  double produced_at(size_t partition, double age_s) const;
  // The age of the message after `offset`, under the same assumption. It is 0 if there is none.
  double age_at(size_t partition, double offset) const;

 private:
  const Point* newest_until(double at_s) const;
  bool continues(const FlowSample& sample, double at_s) const;
  double mean_rate(size_t partition) const;
  void thin_out();

  TimeScales scales_;
  std::vector<Point> points_;
};

}  // namespace gantry::scaling
