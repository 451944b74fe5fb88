// Infers that tasks of a Kafka Streams application are restoring their state, which no broker reports. Pure.
#pragma once

#include "source_kafka/commit_progress.h"

namespace gantry::source_kafka {

// Then a partition without commits counts as stalled again.
inline constexpr std::chrono::minutes kRestoreTimeMax{30};

// Counts the partitions that have missed a commit since they moved to their member, although that member keeps up in
// all its others. An overloaded member, which also starves partitions, has a backlog in the others. A group whose
// members are unknown counts as one member, and must commit somewhere to show that it is running.
std::int64_t restoring_partitions(const TrackedLag& reading, std::chrono::milliseconds commit_interval);

}  // namespace gantry::source_kafka
