// Decides when a delay target's misses, and its warning about members, become Events. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "scaler/events/trigger_health.h"

namespace gantry::scaler {

class DelayEvents {
 public:
  // Takes the record after each request. A reading without a known wait neither starts nor ends anything.
  void observe(const TriggerRecord& record, const TriggerHealth::Redact& redact);

  std::vector<ObjectEvent> take_due(const Replicas& replicas, std::int64_t now_ms);

 private:
  TriggerHealth target_{EventReason::delay_target_met};
  TriggerHealth members_{EventReason::members_match};
};

}  // namespace gantry::scaler
