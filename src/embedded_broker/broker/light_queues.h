// Light message queues (LMQ): a message names them in a property, and the broker appends a copy to each. A light queue
// is read as a topic with one queue, but it has no configuration and no route.
#pragma once

#include <string_view>
#include <vector>

#include "base/temporary.h"
#include "wire/lite.h"

namespace gantry::broker {

inline constexpr std::string_view kLightQueuePrefix = "%LMQ%";
inline constexpr std::string_view kLightQueuesProperty = wire::property::kLightQueues;
inline constexpr std::string_view kLightQueueOffsetsProperty = wire::property::kLightQueueOffsets;

// The distinct light queues named in a message's encoded properties. Names without the prefix are skipped, and so
// are the queues of lite topics, which only the property __LITE_TOPIC reaches.
std::vector<std::string_view> light_queues_of(std::string_view properties);
void light_queues_of(Temporary<std::string> auto&& properties) = delete;

// False for topics that hold a message before or after its first delivery: timers, half messages, retries, dead letters.
bool feeds_light_queues(std::string_view topic);

}  // namespace gantry::broker
