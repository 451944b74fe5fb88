// A topic's queues as they are advertised to gRPC clients, and the server's choice of a queue for a send.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messaging/status.h"
#include "wire/bodies/route.h"
#include "wire/bodies/topic.h"

namespace gantry::messaging {

inline constexpr std::int32_t kAnyQueue = -1;
inline constexpr std::int32_t kNewTopicQueues = 8;  // Brokers create fewer if TBW102 has fewer.

struct BrokerQueues {
  std::string name;
  std::int32_t readable = 0;
  std::int32_t writable = 0;
};

struct TopicRoute {
  std::vector<BrokerQueues> brokers;       // Masters, by name.
  std::vector<BrokerQueues> fifo_brokers;  // Also those without a master, unless an order configuration fixes them.
  v2::MessageType type = v2::MESSAGE_TYPE_UNSPECIFIED;  // See accepts().
  bool exists = true;                                   // Otherwise the first send creates it.
  bool is_embedded = false;                             // Its broker is Gantry's, which needs no type for lite topics.
};

// A topic without a type takes the four classic ones. Apache's brokers would store a lite or priority message there
// without its meaning. Gantry's broker gives a topic the type PRIORITY if such a message creates it.
bool accepts(const TopicRoute& route, v2::MessageType type);

TopicRoute route_of(const wire::TopicRouteData& data);
// The route of a topic that does not exist yet, from that of TBW102. It has one broker, the same at every replica:
// a route that shrank after the first send would move FIFO groups to other queues.
std::optional<TopicRoute> route_of_new_topic(std::string_view topic, const wire::TopicRouteData& model);
// Whether all brokers of a topic that has lost its `former` route are in `model`, the route of TBW102, and so can confirm
// its deletion. Otherwise it may be on an unavailable broker, and creating it on another one would reorder FIFO groups.
bool may_be_deleted(const TopicRoute& former, const wire::TopicRouteData& model);
// Apache's proxy, and so `is_strict`, takes a topic without a type as NORMAL.
v2::MessageType declared_type_of(const wire::TopicConfig& config, bool is_strict = false);

struct QueueChoice {
  std::string broker;
  std::int32_t id = 0;
};
// Successive turns alternate between brokers. `avoided` is chosen only if no other broker is writable.
std::optional<QueueChoice> queue_by_turn(const TopicRoute& route, std::uint64_t turn, std::string_view avoided);
// The queue that Apache's proxy chooses, so that both can serve one topic. Also for a lite topic.
std::optional<QueueChoice> queue_of_message_group(const TopicRoute& route, std::string_view message_group);

// The last type that the route of a topic without a type may list for this client. Some throw on one that they lack.
v2::MessageType newest_type_known_to(std::string_view language, std::string_view version);
v2::QueryRouteResponse route_response(const v2::QueryRouteRequest& request, const TopicRoute& route,
                                      v2::MessageType newest_known = v2::TRANSACTION);
// One assignment per broker, or one per queue for a FIFO group.
v2::QueryAssignmentResponse assignment_response(const v2::QueryAssignmentRequest& request, const TopicRoute& route,
                                                bool fifo);

}  // namespace gantry::messaging
