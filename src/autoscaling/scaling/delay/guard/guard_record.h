// What one guard hands to the next: after a restart, an edit of the trigger, or a change of the polled scaler replica.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "scaling/delay/evidence/proven_rate.h"
#include "scaling/delay/guard/bottleneck_state.h"

namespace gantry::scaling {

inline constexpr std::size_t kGuardRecordBytesMax = 1'024;  // A longer text is rejected.

struct GuardRecord {
  int64_t saved_unix_ms = 0;
  std::optional<int32_t> unit_topic;  // whose messages the rates count; see Flow::unit_topic
  BottleneckState state;              // Its times count from saved_unix_ms, so none is positive.
  Proof proof{};                      // Its time does too.

  bool has_incident() const { return state.phase > GuardPhase::free || state.suggested; }
};

// The stored format: one line of JSON with a version. Every later release must read it.
std::string encode_guard_record(const GuardRecord& record);
// Errors: unimplemented (another version), corrupt. Unknown fields are ignored.
Result<GuardRecord> decode_guard_record(std::string_view text);

}  // namespace gantry::scaling
