// Copies librdkafka's responses into plain values. Internal to this folder.
#pragma once

#include <set>

#include "kafka/client/handle.h"

namespace gantry::kafka {

ClusterMetadata to_cluster_metadata(const Handle& handle, const rd_kafka_metadata_t& response);
Result<Offsets> to_committed_offsets(const Handle& handle, rd_kafka_event_t* response);
Offsets to_listed_offsets(rd_kafka_event_t* response);  // without the partitions that failed
Result<GroupDescription> to_group_description(const Handle& handle, rd_kafka_event_t* response);
Result<Properties> to_resource_config(const Handle& handle, rd_kafka_event_t* response);
Result<std::set<std::string>> to_group_names(const Handle& handle, rd_kafka_event_t* response);

// Sends ListOffsets to each leader and waits. `which` is RD_KAFKA_OFFSET_BEGINNING or RD_KAFKA_OFFSET_END.
Result<Offsets> list_offsets(Handle& handle, std::span<const TopicPartition> partitions, std::int64_t which,
                             std::chrono::milliseconds timeout);

}  // namespace gantry::kafka
