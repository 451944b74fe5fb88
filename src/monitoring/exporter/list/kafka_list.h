// Lists the groups of a Kafka cluster with the exporter's reader. The call blocks.
#pragma once

#include "exporter/list/group_list.h"
#include "exporter/series_selection.h"
#include "kafka/reader/lag_reader.h"

namespace gantry::exporter {

// `selection` has no group. Its topics or its pattern narrow the list to the groups that consume them, and to their lag
// there. A group that cannot be read is listed as unknown. Fails if the cluster cannot be read, or lacks a topic.
Result<GroupList> list_kafka_groups(kafka::LagReader& reader, const kafka::LagQuery& selection,
                                    const NameFilter& names);

}  // namespace gantry::exporter
