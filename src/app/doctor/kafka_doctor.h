// `gantry doctor --bootstrap-server`: queries a Kafka cluster for what doctor/kafka_advice.h needs.
#pragma once

#include <chrono>
#include <optional>

#include "doctor/findings.h"
#include "kafka/reader/lag_reader.h"

namespace gantry::doctor {

// Checks the cluster, and the group of `query`. It measures the group's commit interval for up to `watch`. Blocks.
Findings diagnose_kafka(const kafka::ConnectionSettings& settings, const std::optional<kafka::LagQuery>& query,
                        std::chrono::microseconds watch);

}  // namespace gantry::doctor
