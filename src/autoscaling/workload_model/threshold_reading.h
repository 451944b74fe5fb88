// What a trigger with a lag threshold reports for a modelled or recorded backlog.
#pragma once

#include "scaling/reading.h"
#include "workload_model/model.h"

namespace gantry::workload_model {

struct PartitionCounts {
  std::int32_t all = 0;  // 0: no limit
  std::int32_t with_lag = 0;
};

// The reading is empty if the sample's lag is unknown. `lag_at_commit` is given between two of the group's commits.
scaling::TriggerReading threshold_reading(const LagTrigger& trigger, const scaling::TriggerSpec& spec,
                                          const Sample& sample, PartitionCounts partitions,
                                          std::optional<double> lag_at_commit = std::nullopt);

}  // namespace gantry::workload_model
