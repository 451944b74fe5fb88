// Recognizes the gRPC consumers that Apache's proxy registers in a broker's list of a group's members. Pure.
#pragma once

#include <algorithm>

#include "queueing/topic_names.h"
#include "wire/bodies/consumer.h"

namespace gantry::queueing {

// Remoting push consumers do, and gRPC consumers do not.
inline bool subscribes_to_retries(const wire::ConsumerConnection& group) {
  return std::ranges::any_of(group.subscription_table, [](const auto& entry) { return is_retry_topic(entry.first); });
}

// Its ID has the form HOST@PID@INDEX@TIME. A remoting client's can too, if its instance name contains '@'.
inline bool is_grpc_member(const wire::ConsumerConnection& group, const wire::Connection& member) {
  return std::ranges::count(member.client_id, '@') == 3 && !member.client_id.ends_with("@STREAM") &&
         !subscribes_to_retries(group);
}

}  // namespace gantry::queueing
