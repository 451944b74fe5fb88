// The replica count that a delay target reports to mean "no change".
//
// To report the members would order the HPA to grow whenever they exceed the replicas. Without the workload's size,
// the replicas are at most what was requested within the HPA's stabilization window.
#pragma once

#include <vector>

#include "scaling/delay/flow.h"

namespace gantry::scaling {

class CurrentSizeTracker {
 public:
  // Times must not decrease.
  int32_t update(const FlowSample& sample, const Flow& flow);
  void add_request(int64_t at_ms, int32_t replicas);

 private:
  struct Request {
    int64_t at_ms = 0;
    int32_t replicas = 0;
  };

  std::vector<Request> requests_;  // within the window; each is smaller than the one before it
};

}  // namespace gantry::scaling
