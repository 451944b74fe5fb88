// The earlier end offsets of one partition, which tell when its waiting records arrived. Pure.
#pragma once

#include <optional>
#include <vector>

#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

class EndHistory {
 public:
  static constexpr std::size_t kPointsMax = 48;        // then the one that says least is dropped
  static constexpr std::chrono::seconds kGapMax{150};  // between two readings; then the history starts again

  struct Point {
    Clock::time_point at;
    std::int64_t end = 0;
  };

  // Neither ends nor times may decrease. It forgets what concerns only the records before `position`.
  void add(Point point, std::int64_t position);

  // When the record arrived, as nearly as the readings around it show. Empty if it is older than the history.
  std::optional<Clock::time_point> arrival_of(std::int64_t offset) const;

  const Point& oldest() const { return points_.front(); }  // requires add()

 private:
  void drop_one();

  std::vector<Point> points_;
};

}  // namespace gantry::kafka
