// The adapter for a thread pool that sends no reports.
//
// Its committed offset is that of its oldest unfinished message. One slow message therefore holds the offset back while
// later ones are handled, and with slow handlers every offset trails although nothing waits.
#pragma once

#include "scaling/delay/evidence/offset_history.h"

namespace gantry::scaling {

class SilentPool {
 public:
  // Sets the hold and steady_s of `partition`, which is at `index`. `common_s` is the median age of the partitions.
  static void find_slow_message(const OffsetHistory& history, const Flow& flow, size_t index, double common_s,
                                bool is_left_behind, PartitionFlow& partition);

  // Call with the median age of each reading. Times must not decrease.
  void learn_usual_age(double now_s, double age_s, const Flow& flow);

  // How old the oldest messages are when nothing waits. It is the lowest recent age, and rises only slowly, so that a
  // real backlog does not become normal.
  double usual_age_s() const { return usual_s_; }
  bool knows_usual_age() const { return recent_s_.has_value(); }

 private:
  std::optional<double> recent_s_;
  double usual_s_ = 0;
  double last_s_ = 0;
};

}  // namespace gantry::scaling
