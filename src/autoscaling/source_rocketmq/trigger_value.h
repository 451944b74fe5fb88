// What is read for a trigger, and what it makes of the readings: the values of its metrics and whether it is active. Pure: the same
// readings and options give the same values here and in a cluster. Rules as in KEDA's Kafka scaler.
#pragma once

#include <string_view>
#include <vector>

#include "base/error.h"
#include "backlog/reading.h"
#include "lag/source.h"
#include "scaling/reading.h"
#include "scaling/spec.h"
#include "source_rocketmq/rocketmq_trigger.h"
#include "triggers/definition.h"

namespace gantry::source_rocketmq {

// The metrics of a trigger with their targets, the same for GetMetricSpec and for the autoscaler of one machine.
std::vector<scaling::MetricSpec> metric_specs(const RocketmqTriggerMetadata& trigger,
                                              scaling::TargetType type = scaling::TargetType::average_value);

// One query for each topic of the trigger, in its order; the names carry the trigger's RocketMQ namespace.
std::vector<lag::LagQuery> lag_queries(const RocketmqTriggerMetadata& trigger);

// What the trigger's options need of a reading.
lag::LagNeeds needs_of(const RocketmqTriggerMetadata& trigger);

// For a topic that the group consumes beside the trigger's, under the name that the broker uses.
lag::LagQuery unnamed_topic_query(const RocketmqTriggerMetadata& trigger, std::string topic);

// One reading for each query, in its order. Anything that the options need and that is unknown makes the
// metric unknown, with the reason. The trigger is active all the same when what is known exceeds the activation threshold
// alone; it is inactive only when all is known.
scaling::TriggerReading trigger_value(const RocketmqTriggerMetadata& trigger,
                                      const std::vector<Result<lag::LagReading>>& readings);

// What makes the trigger's value a lower bound. Empty if it is complete, or unknown.
std::optional<lag::Gap> gap_of(const RocketmqTriggerMetadata& trigger,
                               const std::vector<Result<lag::LagReading>>& readings);

// A reason why the reading may give a wrong size, or an empty string.
std::string trigger_notice(const RocketmqTriggerMetadata& trigger, const lag::LagReading& reading);

// Whether a queue counts 1, because a later consumer would skip its messages.
bool awaits_first_commit(const RocketmqTriggerMetadata& trigger, const std::vector<Result<lag::LagReading>>& readings);

}  // namespace gantry::source_rocketmq
