// How a group consumes a topic on one broker. Pure.
#pragma once

#include <optional>
#include <string>

#include "backlog/filter.h"
#include "wire/bodies/consumer.h"

namespace gantry::lag {

struct GroupProfile {
  bool connected = false;  // The broker lists consumers of the group.
  bool pop = false;
  bool broadcasting = false;
  // The broker has served POP requests lately and lists no consumer: they are behind Apache's proxy, or have just left.
  bool unlisted_consumers = false;
  std::optional<MessageFilter> filter;  // Empty if the broker knows no subscription.
  bool is_set_to_pop = false;           // By an administrator, so the members need not be asked for their mode.
};

// What the consumers' heartbeats say.
GroupProfile profile_of(const wire::ConsumerConnection& consumers, const std::string& topic);

// Apache's proxy lists gRPC consumers, which use POP, like the others. Their IDs have the form HOST@PID@INDEX@TIME, and
// unlike remoting push consumers they do not subscribe to a retry topic.
bool has_grpc_members(const wire::ConsumerConnection& consumers);

// A subscription that cannot be evaluated, such as a class filter, matches everything.
MessageFilter filter_of(const wire::SubscriptionData& subscription);

}  // namespace gantry::lag
