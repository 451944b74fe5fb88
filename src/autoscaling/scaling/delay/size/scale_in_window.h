// Holds a size for what the HPA's scale-down window lacks of its default.
//
// The planner times its own scale-ins. Every other rule counts on the default window: a trial, a step of the guard or
// the size after a restart needs that time to be measured, and a single wrong reading must not act at once.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "scaling/delay/hpa_timing.h"

namespace gantry::scaling {

class ScaleInWindow {
 public:
  enum class Kind {
    unplanned,  // It is held for the window.
    planned,    // It is held too, but a planned scale-in ends that.
    passing,    // It only puts off a scale-in for this reading.
  };
  struct Request {
    double at_s = 0;
    int32_t replicas = 0;
    Kind kind = Kind::unplanned;
  };
  struct Held {
    int32_t replicas = 0;
    double left_s = 0;
  };

  // Records the request, and returns the earlier one that must stand instead, if any. `current` is the group's size.
  // Times must not decrease.
  std::optional<Held> add(const Request& request, int32_t current, const HpaTiming& hpa);
  // Holds `replicas` as an unplanned request does.
  void hold(double now_s, int32_t replicas) { requests_.push_back({now_s, replicas}); }

 private:
  std::vector<Request> requests_;  // within the window, oldest first
};

}  // namespace gantry::scaling
