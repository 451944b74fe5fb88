// The lagThreshold that goes with a delay target, as `gantry init` writes it and `gantry survey` predicts it.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>

namespace gantry::scaling {

struct LagThreshold {
  std::int64_t messages = 0;  // for each replica
  bool is_assumed = false;    // It does not follow from the rate.
};

// What one replica handles in half the target, at `replica_rate` messages a second. A rate that is not the capacity may
// be far below it, and would then give a threshold that asks for too many replicas.
inline LagThreshold lag_threshold_for(double target_s, double replica_rate, bool is_capacity) {
  constexpr std::int64_t kMessagesMin = 10, kAssumedMessages = 100;
  const auto messages = std::max<std::int64_t>(kMessagesMin, std::llround(replica_rate * target_s / 2));
  if (!is_capacity && messages < kAssumedMessages) return {.messages = kAssumedMessages, .is_assumed = true};
  return {.messages = messages};
}

}  // namespace gantry::scaling
