// Ends the hold for a lost broker, partition, topic or storage after an hour. No replica can consume its messages
// meanwhile, and it may have been removed for good. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <unordered_map>

#include "triggers/source.h"

namespace gantry::triggers {

// A source owns it, because the scaler binds a trigger again for each request.
class LostParts {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // Takes a trigger's reading with its gap. After the hour, this removes the lost parts from its readings and its
  // gap, sets `lacks_part` and the notice, and returns true. The hour starts again if a further queue is lost.
  bool expire(std::size_t trigger, TriggerRead& read, TimePoint now);

 private:
  struct Loss {
    TimePoint since;
    TimePoint read_at;
    std::size_t queues_left = 0;
  };

  std::unordered_map<std::size_t, Loss> losses_;
};

}  // namespace gantry::triggers
