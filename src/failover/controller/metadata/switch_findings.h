// Decides what the differences between a master and its successor mean for a planned switch. Pure.
#pragma once

#include <string>
#include <vector>

#include "controller/metadata/metadata_transfer.h"
#include "controller/metadata/queue_comparison.h"

namespace gantry::controller {

// Whether the gap is an offset that only makes the successor deliver messages again.
bool is_old_offset(const MetadataCopied& copied, const MetadataGap& gap);

// Empty if the successor equals the master in everything essential.
std::string essential_lack(const MetadataCopied& copied);

// What the operator must know after the switch.
std::vector<std::string> warnings_of(const BrokerMetadata& source, const MetadataCopied& copied);
std::vector<std::string> warnings_of(const QueueComparison& queues);

}  // namespace gantry::controller
