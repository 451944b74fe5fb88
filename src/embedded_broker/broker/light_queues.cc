#include "broker/light_queues.h"

#include <algorithm>
#include <ranges>

#include "queueing/lite_topics.h"
#include "queueing/topic_names.h"
#include "wire/properties.h"

namespace gantry::broker {

std::vector<std::string_view> light_queues_of(std::string_view properties) {
  const std::string_view list = wire::find_property(properties, kLightQueuesProperty).value_or("");
  std::vector<std::string_view> names;
  for (const auto part : std::views::split(list, ',')) {
    const std::string_view name(part.begin(), part.end());
    if (name.starts_with(kLightQueuePrefix) && !queueing::is_lite_queue(name)) names.push_back(name);
  }
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

bool feeds_light_queues(std::string_view topic) {
  return !queueing::is_system_topic(topic) && !queueing::is_retry_topic(topic) &&
         !queueing::is_dead_letter_topic(topic) && !topic.starts_with(kLightQueuePrefix);
}

}  // namespace gantry::broker
