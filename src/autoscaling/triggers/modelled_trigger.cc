#include "triggers/modelled_trigger.h"

#include "triggers/option_reader.h"

namespace gantry::triggers {

workload_model::LagTrigger modelled_trigger(const TriggerDefinition& definition, const TriggerInfo& info, bool pushes) {
  OptionReader reader(definition);
  const auto flag = [&](const char* name) { return reader.boolean(name).value_or(false); };
  return {
      .lag_threshold = info.metrics.front().target,
      .capped =
          !flag("allowIdleConsumers") && (!definition.target_in_hpa || definition.metadata.contains("lagThreshold")),
      .capped_at_partitions_with_lag = flag("limitToPartitionsWithLag") || flag("limitToQueuesWithLag"),
      .even_distribution = flag("ensureEvenDistributionOfPartitions") || flag("ensureEvenDistributionOfQueues"),
      .pushes = pushes,
      .delay = info.delay,
      .lag_at_commit = definition.source == "kafka" && info.delay.commit_interval_s > 0,
      .is_kafka = definition.source == "kafka",
  };
}

}  // namespace gantry::triggers
