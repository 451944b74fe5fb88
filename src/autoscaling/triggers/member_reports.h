// Relates the consumers' reports in a trigger's readings to the partitions of its flow sample. Pure.
#pragma once

#include <vector>

#include "backlog/reading.h"
#include "base/error.h"
#include "scaling/delay/flow.h"

namespace gantry::triggers {

// `sample` was made of `readings`. Empty if the source has no reports.
std::vector<scaling::MemberReport> member_reports(const std::vector<Result<lag::LagReading>>& readings,
                                                  const scaling::FlowSample& sample);

}  // namespace gantry::triggers
