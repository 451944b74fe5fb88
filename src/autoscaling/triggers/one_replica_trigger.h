// If only a running consumer can settle a doubt, one replica runs. This applies that rule to a lag trigger, after all
// its options, so a doubt never sizes a workload. A doubt starts no job, because KEDA would start another at each
// poll. Only a visit can start one.
#pragma once

#include <memory>
#include <unordered_map>

#include "triggers/source.h"
#include "triggers/visits.h"

namespace gantry::triggers {

// They have to outlive their triggers: the scaler binds a trigger again for each request.
struct VisitsByTrigger : std::unordered_map<std::size_t, Visits> {};  // By the definition and its object.

std::shared_ptr<Trigger> with_one_replica(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                                          std::shared_ptr<VisitsByTrigger> visits);

}  // namespace gantry::triggers
