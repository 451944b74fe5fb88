// Remembers each topic's writable queues, over which gRPC clients' message groups are hashed. A route without an absent
// broker would move the groups of the other brokers too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "routing/topic_map.h"
#include "wire/bodies/route.h"

namespace gantry::routing {

// A key names a topic, and whatever else its route depends on. Times are of any steady clock.
class FifoLayouts {
 public:
  void remember(const std::string& key, const wire::TopicRouteData& route, std::int64_t now_ms);
  // The remembered brokers that have no writable queue in `route`.
  std::vector<std::string> lost_brokers(const std::string& key, const wire::TopicRouteData& route) const;
  // The remembered queues in the form of a route's orderTopicConf: "broker-a:8;broker-b:8".
  std::string order_configuration(const std::string& key, std::int64_t now_ms);

 private:
  static constexpr std::size_t kKeysMax = 100'000;

  TopicMap<std::map<std::string, std::int32_t>> layouts_{kKeysMax};  // Writable queues by broker.
};

}  // namespace gantry::routing
