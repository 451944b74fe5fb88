// Says how a trigger's last reading becomes a replica count, for Events and `gantry explain`. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "scaler/replicas.h"
#include "scaler/scaled_objects.h"

namespace gantry::scaler {

// The HPA's calculation, before its tolerance and bounds. Empty if the reading is null or unknown.
std::optional<std::int32_t> replicas_for(const scaling::MetricSpec& spec, const scaling::MetricReading* reading);

// "lag 400 (capped from 1,000) / 100 per replica = 4 replicas", or "lag is unknown". It contains no option's text.
std::string arithmetic_of(const scaling::MetricSpec& spec, const scaling::MetricReading* reading);

// The trigger's state and its reason, as the plain sentence with which an explanation leads.
std::string headline_of(const TriggerRecord& record, const ObjectReplicas& replicas);

// The triggers of one ScaledObject that KEDA, or observe mode, polled recently: at most ScaledObjects::kSiblingsMax.
std::vector<const TriggerRecord*> polled_triggers(const ScaledObjects& objects, const std::string& namespace_name,
                                                  const std::string& name, std::int64_t now_ms, bool observed = false);

}  // namespace gantry::scaler
