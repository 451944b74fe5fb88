// Which brokers must know a client: consumers are known to the brokers of what they subscribe to, producers to those that they may send to.
// A consumer without a subscription is known to the same brokers as a producer.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "proxy/discovery/clusters.h"
#include "proxy/upstream/introduction.h"
#include "wire/bodies/heartbeat.h"

namespace gantry::proxy {

struct Audience {
  std::vector<std::string> addresses;  // some may come twice
  Meetings meetings;
  Homes homes;
};

// topics: that it has sent to, or may.
boost::asio::awaitable<Audience> audience_of(wire::HeartbeatData client, std::set<std::string, std::less<>> topics,
                                             std::vector<ClusterPtr> clusters);

}  // namespace gantry::proxy
