// Turns a consumer's response to GET_CONSUMER_RUNNING_INFO into a report. Pure.
#pragma once

#include <optional>

#include "backlog/consumer_reports.h"
#include "wire/bodies/consumer.h"

namespace gantry::lag {

// Empty if the response says nothing about the consumer's work, or cannot be true.
std::optional<ConsumerReport> report_of(const wire::ConsumerRunningInfo& info);

}  // namespace gantry::lag
