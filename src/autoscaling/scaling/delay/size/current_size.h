// The replica count that a delay target reports to mean "no change".
//
// To report the members would order the HPA to grow whenever they exceed the replicas. Without the workload's size,
// the replicas are at most what was requested within the HPA's stabilization window.
#pragma once

#include <optional>
#include <vector>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

class CurrentSizeTracker {
 public:
  // Times must not decrease.
  int32_t update(const FlowSample& sample, const Flow& flow);
  void add_request(int64_t at_ms, int32_t replicas);

 private:
  // The largest size within the HPA's default window.
  struct RecentMaximum {
    struct Size {
      int64_t at_ms = 0;
      int32_t replicas = 0;
    };

    void add(int64_t at_ms, int32_t replicas);
    std::optional<int32_t> at(int64_t now_ms);

    std::vector<Size> sizes;  // each is smaller than the one before it
  };

  RecentMaximum requests_;
  RecentMaximum sizes_;
  int32_t requested_ = 0;  // at the last reading
};

}  // namespace gantry::scaling
