// Finds the times in which nobody could read a group's messages. Such a time proves nothing about its capacity.
#pragma once

#include "scaling/delay/evidence/offset_history.h"

namespace gantry::scaling {

class InterruptionTracker {
 public:
  // Marks the partitions that stand at an open transaction as Hold::unreadable, and sets Flow::interruption.
  // `has_stopped` says that the client's adapter cannot explain why no partition advances. Times must not decrease.
  void update(const FlowSample& sample, const OffsetHistory& history, bool has_stopped, Flow& flow);

 private:
  enum class Transaction { none, open, read_past };

  // Returns their share of the work.
  double mark_unreadable(const FlowSample& sample, const OffsetHistory& history, Flow& flow);

  std::vector<Transaction> transactions_;  // by partition
  Interruption last_;
};

// A phrase such as "all partitions have stood still".
const char* interruption_text(Interruption::Cause cause);

}  // namespace gantry::scaling
