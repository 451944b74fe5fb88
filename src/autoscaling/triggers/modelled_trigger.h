// Translates a lag trigger's options for the workload model. Pure.
#pragma once

#include "triggers/definition.h"
#include "workload_model/model.h"

namespace gantry::triggers {

// `info` describes `definition`. `pushes` is set for KEDA's type external-push.
workload_model::LagTrigger modelled_trigger(const TriggerDefinition& definition, const TriggerInfo& info, bool pushes);

}  // namespace gantry::triggers
