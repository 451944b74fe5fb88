#include "doctor/fallback_advice.h"

namespace gantry::doctor {

// KEDA asks for the workload's replicas. The HPA adopts the pods of a surge if they are within its tolerance, and KEDA
// then asks for that size.
void advise_on_fallback(const kube::ScaledObject& object, Findings& findings) {
  using enum kube::Fallback::Behavior;
  if (!object.fallback) return;
  if (object.fallback->behavior != current_replicas && object.fallback->behavior != current_replicas_if_higher) return;
  const auto& scale_down = object.behavior.scale_down;
  if (scale_down && scale_down->tolerance == kube::Quantity{0}) return;
  findings.add(Findings::State::warning, object.metadata.name + " fallback",
               "it follows the current replicas, so a rolling update during an outage can add one at every HPA sync",
               "remove fallback, because the HPA keeps the size without it, or use behavior: static");
}

}  // namespace gantry::doctor
