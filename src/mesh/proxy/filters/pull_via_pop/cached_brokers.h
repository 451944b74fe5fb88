// Finds a topic's brokers without a lookup. Go and old Java clients send no broker name.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "proxy/discovery/clusters.h"
#include "proxy/protocol/active_request.h"

namespace gantry::proxy {

// The brokers that the cached routes of the topic name.
std::set<std::string> cached_brokers(const Clusters& clusters, std::string_view topic);

// The broker that the request names, or the only one that can have its topic.
std::optional<std::string> known_broker(const Clusters& clusters, const ActiveRequest& request);

}  // namespace gantry::proxy
