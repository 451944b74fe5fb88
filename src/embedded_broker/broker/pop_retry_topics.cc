#include "broker/pop_retry_topics.h"

#include <algorithm>

#include "broker/groups.h"
#include "broker/offsets.h"
#include "broker/pops.h"
#include "broker/topics.h"
#include "queueing/topic_names.h"

namespace gantry::broker {
namespace {

bool is_pop_retry_topic_of(const std::string& name, const std::string& group) {
  return queueing::pop_origin_topic(name, group) != name;
}

bool is_retry_topic_of_another(BrokerContext& broker, const std::string& name, const std::string& group) {
  if (broker.groups.find(name.substr(queueing::kRetryPrefix.size())) != nullptr) return true;
  return std::ranges::any_of(broker.offsets.groups_of(name), [&](const std::string& reader) {
    return reader != group && (is_pop_retry_topic_of(name, reader) || name == queueing::retry_topic(reader));
  });
}

void remove_pop_retries(BrokerContext& broker, const std::string& name, const std::string& group) {
  if (!is_retry_topic_of_another(broker, name, group)) {
    (void)broker.topics.remove(name);
    return;
  }
  // The messages stay for the other group, and this one skips them. POP writes only to queue 0.
  const store::Queue* queue = broker.store.log().find(name, 0);
  if (queue == nullptr || !broker.offsets.find(group, name, 0)) return;
  broker.offsets.commit(group, name, 0, queue->next_offset());
  broker.pops.reset({group, name, 0}, queue->next_offset());
}

}  // namespace

void remove_pop_retries_of_topic(BrokerContext& broker, const std::string& topic) {
  for (const std::string& group : broker.offsets.groups_of(topic))
    remove_pop_retries(broker, queueing::pop_retry_topic(topic, group), group);
}

void remove_pop_retries_of_group(BrokerContext& broker, const std::string& group) {
  for (const std::string& name : broker.offsets.topics_of(group)) {
    if (is_pop_retry_topic_of(name, group)) remove_pop_retries(broker, name, group);
  }
}

}  // namespace gantry::broker
