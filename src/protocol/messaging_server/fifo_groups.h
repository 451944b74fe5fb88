// Keeps a new group from reading a FIFO topic out of order. A group that already has offsets there goes on, because its
// application must not stop, and ordering it would strand its retries.
#pragma once

#include <functional>
#include <string>

#include "messaging_server/client.h"

namespace gantry::messaging_server {

// Whether an unordered group needs check_unordered_group() before it reads the topic.
bool needs_order_check(const Client& client, const std::string& group, const std::string& topic,
                       const messaging::TopicRoute& route);

// Succeeds if a broker has an offset of the group, and the client remembers that. `stored_name` is the group's name at
// the brokers. `done` is never called from within this call.
void check_unordered_group(const ClientPtr& client, const std::string& group, const std::string& stored_name,
                           const std::string& topic, const messaging::TopicRoute& route,
                           std::move_only_function<void(const Outcome<void>&)> done);

}  // namespace gantry::messaging_server
