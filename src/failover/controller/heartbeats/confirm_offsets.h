// What one broker's heartbeats have shown of its confirm offset, up to which messages are acknowledged. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace gantry::controller {

// Each field is -1 while it is unknown.
struct ConfirmOffsets {
  std::int64_t latest = -1;
  // These two outlast a restart of the broker, so they show whether it has lost the end of its log.
  std::int64_t highest = -1;
  std::int32_t highest_epoch = -1;

  void record(std::int32_t epoch, std::int64_t max_offset, std::int64_t confirm_offset) {
    latest = std::min(confirm_offset, max_offset);
    if (epoch < highest_epoch) return;
    // A broker discards what its new master lacks, as after an unclean election.
    if (epoch > highest_epoch) highest = std::min(highest, max_offset);
    highest_epoch = epoch;
    highest = std::max(highest, latest);
  }
};

}  // namespace gantry::controller
