// What keeps a Kafka group from meeting a delay target, or `gantry init` from measuring it. Pure.
#pragma once

#include <string>
#include <vector>

#include "init/group_facts.h"

namespace gantry::init {

// One warning for each property of the group that no autoscaler can work around, with the settings that remove it.
// `consumer_rate` is the records a second that one member is known to handle, or 0.
std::vector<std::string> kafka_scaling_limits(const GroupFacts& facts, double target_s, double consumer_rate);

// Why the offsets that the group has consumed may be more than its records. Empty if they are the same.
std::string why_offsets_overstate_records(const GroupFacts& facts);

}  // namespace gantry::init
