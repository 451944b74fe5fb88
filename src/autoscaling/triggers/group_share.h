// The option groupShare: several workloads consume one group, as in several clusters, and each takes a part of it.
//
// The trigger sizes the whole group, by its members and not by one workload's replicas, and reports its part of that.
#pragma once

#include "triggers/source.h"

namespace gantry::triggers {

bool has_group_share(const TriggerDefinition& definition);
TriggerDefinition without_group_share(TriggerDefinition definition);

// The definition as its source reads it, without the options that apply to every source of consumer lag.
TriggerDefinition source_definition(const TriggerDefinition& definition);

// Adds the option of `definition` to `described`, which describes the definition without it.
Parsed<TriggerInfo> describe_group_share(const TriggerDefinition& definition, Parsed<TriggerInfo> described);

// `whole` is bound to the definition without the option.
std::shared_ptr<Trigger> with_group_share(std::shared_ptr<Trigger> whole, TriggerInfo info);

}  // namespace gantry::triggers
