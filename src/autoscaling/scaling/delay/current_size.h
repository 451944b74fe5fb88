// The replica count that a delay target reports to mean "no change".
//
// To report the members would order the HPA to grow whenever they exceed the replicas. Without the workload's size,
// the replicas are at most what was requested within the HPA's stabilization window.
#pragma once

#include <vector>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

struct CurrentSize {
  int32_t replicas = 0;
  bool is_handing_over = false;  // members beyond these replicas have just held partitions
};

class CurrentSizeTracker {
 public:
  // Times must not decrease.
  CurrentSize update(const FlowSample& sample, const Flow& flow);
  void add_request(int64_t at_ms, int32_t replicas);

 private:
  struct Request {
    int64_t at_ms = 0;
    int32_t replicas = 0;
  };

  std::vector<Request> requests_;  // within the window; each is smaller than the one before it
  int32_t listed_ = 0;
  std::optional<int64_t> handed_over_ms_;
};

}  // namespace gantry::scaling
