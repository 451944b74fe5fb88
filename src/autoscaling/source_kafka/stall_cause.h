// Explains why partitions of a Kafka group do not advance, where the state of the group shows it. Pure.
#pragma once

#include <string>

#include "source_kafka/commit_progress.h"

namespace gantry::source_kafka {

// Static members, and Streams threads after a plain close(), keep their partitions until their session times out.
// Returns a phrase that names such members and the setting, if they have stopped committing while another member
// works. If the workload's size is known, the group must also list more instances than that. Empty otherwise.
std::string describe_departed_members(const TrackedLag& reading, std::chrono::milliseconds commit_interval);

// A phrase that names a long rebalance or else departed members, and the setting that helps. Empty if there is neither.
std::string describe_stall(const TrackedLag& reading, std::chrono::milliseconds commit_interval);

}  // namespace gantry::source_kafka
