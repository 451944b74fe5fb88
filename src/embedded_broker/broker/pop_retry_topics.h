// Deletes POP retry topics together with the topic or the group that they belong to.
//
// The name %RETRY%group_topic is ambiguous: group "a" with topic "b_c" has the same one as group "a_b" with topic "c",
// and it is also the classic retry topic of group "a_b_c". A retry topic that another group uses is kept.
#pragma once

#include <string>

#include "broker/context.h"

namespace gantry::broker {

// Call each before the offsets are removed, because those show who owns a retry topic.
void remove_pop_retries_of_topic(BrokerContext& broker, const std::string& topic);
void remove_pop_retries_of_group(BrokerContext& broker, const std::string& group);

}  // namespace gantry::broker
