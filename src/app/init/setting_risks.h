// The settings of an autoscaler that can make messages late or skipped. `gantry init` and `gantry doctor -f`
// both warn of them. Pure.
#pragma once

#include <string>
#include <vector>

#include "kube/scaled_object.h"
#include "triggers/source.h"

namespace gantry::init {

struct SettingRisk {
  std::string setting;
  std::string consequence;
  std::string remedy;
};

using SettingRisks = std::vector<SettingRisk>;

// The size of an idle workload. idleReplicaCount overrides the minimum.
std::int32_t idle_replicas(const kube::ScaledObject& object);

// What can delay a start or a scale-out beyond the delay target of `trigger`. Empty if it has no target.
// `definition` has the trigger's options.
SettingRisks risks_to_target(const kube::ScaledObject& object, const kube::Trigger& trigger,
                             const triggers::TriggerDefinition& definition);

// Applies to an object with Gantry's triggers, or an HPA with its metrics.
SettingRisks risks_of_window(const kube::ScaledObject& object);

// Applies to a workload that scales to zero.
SettingRisks risks_of_skipping(const triggers::TriggerDefinition& definition);

// For a trigger of Gantry's scaler in an object with a formula.
SettingRisks risks_without_visits(const kube::ScaledObject& object, const triggers::TriggerDefinition& definition);

}  // namespace gantry::init
