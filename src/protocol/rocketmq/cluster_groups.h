// Reads every consumer group of a cluster with its members, for `gantry group list`, `doctor` and `init`.
#pragma once

#include <map>
#include <set>
#include <string>

#include "rocketmq/admin.h"

namespace gantry::rocketmq {

// Brokers have no request for the members of all groups, so commands query this many groups at once at each broker.
inline constexpr std::size_t kGroupsInFlightMax = 16;

struct BrokerGroup {
  wire::SubscriptionGroupConfig config;
  Result<wire::ConsumerConnection> members{};  // not_found: it has none
};

using BrokerGroups = std::map<std::string, BrokerGroup>;

// Leaves out the broker's own groups. Once it has failed to respond, the remaining groups get that error without a
// request, because each could wait for its whole timeout.
boost::asio::awaitable<Result<BrokerGroups>> read_broker_groups(std::shared_ptr<Cluster> cluster, std::string address);

struct ClusterGroup {
  std::size_t brokers = 0;  // that have its settings
  std::int32_t retry_max_times = 0;
  std::map<std::string, wire::ConsumerConnection> members;  // by the address of each master that has some

  // Each once, although a client is listed at each broker, and a gRPC client for each proxy that serves it.
  std::set<std::string> client_ids() const;
};

using ClusterGroups = std::map<std::string, ClusterGroup>;

// Reads all masters at once. Fails if a master or one of its groups cannot be read.
boost::asio::awaitable<Result<ClusterGroups>> read_cluster_groups(std::shared_ptr<Cluster> cluster);

}  // namespace gantry::rocketmq
