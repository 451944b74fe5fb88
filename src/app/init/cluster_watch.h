// Watches many groups at once. Blocks.
#pragma once

#include "init/group_watch.h"
#include "init/live_cluster.h"

namespace gantry::init {

// Feeds each watch for `duration`. Returns one result for each; it fails if the group turns out to broadcast.
std::vector<Result<void>> watch_groups(LiveCluster& cluster, std::vector<GroupWatch>& watches,
                                       std::chrono::microseconds duration);

}  // namespace gantry::init
