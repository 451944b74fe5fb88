// Recognizes members that the coordinator still lists although their pods are gone. Pure.
#pragma once

#include <string>

#include "source_kafka/commit_progress.h"

namespace gantry::source_kafka {

// Static members, and Streams threads after a plain close(), keep their partitions until their session times out.
// Returns a phrase that names such members and the setting, if they have stopped committing while another member
// works. If the workload's size is known, the group must also list more instances than that. Empty otherwise.
std::string describe_departed_members(const TrackedLag& reading, std::chrono::milliseconds commit_interval);

}  // namespace gantry::source_kafka
