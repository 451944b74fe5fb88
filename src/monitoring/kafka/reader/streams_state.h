// The size of a Kafka Streams application's state, which decides how long a task takes to move.
#pragma once

#include <optional>
#include <string>

#include "kafka/client/admin_client.h"

namespace gantry::kafka {

// Defaults of Kafka Streams. A task with more changelog records to restore moves only at a probing rebalance.
inline constexpr std::int64_t kAcceptableRecoveryLag = 10'000;
inline constexpr std::chrono::seconds kProbingRebalanceInterval{600};

// The offsets in the application's largest changelog partition. Empty if it has no changelog. Blocks.
Result<std::optional<std::int64_t>> largest_changelog(AdminClient& admin, const std::string& application_id,
                                                      const ClusterMetadata& metadata);

}  // namespace gantry::kafka
