#include "xds_client/topic_route.h"

#include <algorithm>
#include <set>
#include <utility>

#include "wire/bodies/topic.h"

namespace gantry::xds_client {

namespace {

using BrokerNames = std::set<std::string>;

bool is_up(const xds::Endpoint& endpoint) {
  return endpoint.health != xds::Health::unhealthy && endpoint.health != xds::Health::timeout;
}

bool is_readable(const xds::Endpoint& endpoint) {
  return is_up(endpoint) && (endpoint.perm & wire::perm::kRead) != 0 && endpoint.read_queue_num > 0;
}

bool is_writable(const xds::Endpoint& endpoint) {
  return is_up(endpoint) && endpoint.health != xds::Health::draining && endpoint.broker_id == 0 &&
         (endpoint.perm & wire::perm::kWrite) != 0 && endpoint.write_queue_num > 0;
}

bool applies_to(const xds::Route& route, std::int32_t code) {
  return route.match.codes.empty() || std::ranges::count(route.match.codes, code) > 0;
}

struct Member {
  const xds::Locality* locality;
  const xds::Endpoint* endpoint;
};

// The endpoints that the route's metadata_match selects.
std::vector<Member> members_of(const ResolvedRoute& resolved) {
  const routing::Labels& wanted = resolved.route->metadata_match;
  std::vector<Member> members;
  for (const xds::Locality& locality : resolved.endpoints->localities) {
    for (const xds::Endpoint& endpoint : locality.endpoints) {
      if (wanted.empty() || std::ranges::includes(endpoint.labels(), wanted)) members.push_back({&locality, &endpoint});
    }
  }
  return members;
}

void add_destination(routing::Route& rule, std::uint32_t weight, const BrokerNames& brokers) {
  if (brokers.empty()) return;  // an empty list would select every broker
  rule.destinations.push_back(
      {.cluster = std::string(kProxyCluster), .weight = weight, .brokers = {brokers.begin(), brokers.end()}});
}

// Consumers must see every queue, so reads ignore weights and priorities.
routing::Route read_rule(const ResolvedRoute& resolved, const std::vector<Member>& members) {
  BrokerNames readable, forbidden;
  for (const Member& member : members) {
    if (is_readable(*member.endpoint)) readable.insert(member.endpoint->broker_name);
    if (is_up(*member.endpoint) && (member.endpoint->perm & wire::perm::kRead) == 0)
      forbidden.insert(member.endpoint->broker_name);
  }
  routing::Route rule{.name = resolved.cluster->name, .match = resolved.route->match};
  // A topic that nobody may read still exists, and its route shows the permission.
  add_destination(rule, 1, readable.empty() ? forbidden : readable);
  return rule;
}

// Brokers that are between masters. Their sends fail, unless the route has retries.
BrokerNames brokers_without_master(const std::vector<Member>& members) {
  BrokerNames names;
  for (const Member& member : members) names.insert(member.endpoint->broker_name);
  for (const Member& member : members) {
    if (member.endpoint->broker_id == 0) names.erase(member.endpoint->broker_name);
  }
  return names;
}

// Sends go to the best tier that has a writable endpoint: healthy before degraded, then by priority.
routing::Route send_rule(const ResolvedRoute& resolved, const std::vector<Member>& members) {
  const bool is_weighted = resolved.cluster->locality_weighted ||
                           std::ranges::any_of(resolved.endpoints->localities, &xds::Locality::weight);
  using Tier = std::pair<bool, std::uint32_t>;
  std::map<Tier, std::map<const xds::Locality*, BrokerNames>> tiers;
  BrokerNames not_advertised = brokers_without_master(members);
  for (const auto& [locality, endpoint] : members) {
    if (!is_writable(*endpoint)) {
      // A master is unhealthy or read-only during its restart. Only DRAINING asks for its sends to be moved.
      if (endpoint->broker_id == 0 && endpoint->health != xds::Health::draining &&
          !resolved.cluster->sending.moves_messages())
        not_advertised.insert(endpoint->broker_name);
    } else if (is_weighted && locality->weight == 0) {
      not_advertised.insert(endpoint->broker_name);
    } else {
      const Tier tier{endpoint->health == xds::Health::degraded, locality->priority};
      tiers[tier][is_weighted ? locality : nullptr].insert(endpoint->broker_name);
    }
  }
  routing::Route rule{
      .name = resolved.cluster->name, .match = resolved.route->match, .sending = resolved.cluster->sending};
  if (!tiers.empty()) {
    for (const auto& [locality, brokers] : tiers.begin()->second)
      add_destination(rule, locality == nullptr ? 1 : locality->weight, brokers);
  }
  add_destination(rule, 0, not_advertised);
  return rule;
}

void add_queues(wire::QueueData& queues, const xds::Route& route, const xds::Endpoint& endpoint) {
  queues.broker_name = endpoint.broker_name;
  queues.topic_sys_flag = endpoint.topic_sys_flag;
  queues.perm |= endpoint.perm & ~(wire::perm::kRead | wire::perm::kWrite);
  if (applies_to(route, routing::kReads) && is_readable(endpoint)) {
    queues.perm |= wire::perm::kRead;
    queues.read_queue_nums = std::max(queues.read_queue_nums, endpoint.read_queue_num);
  }
  if (applies_to(route, routing::kSends) && is_writable(endpoint)) {
    queues.perm |= wire::perm::kWrite;
    queues.write_queue_nums = std::max(queues.write_queue_nums, endpoint.write_queue_num);
  }
}

// The proxy moves a send whose broker is outside its rule. A destination of weight 0 prevents that without advertising
// the broker. Strictly ordered topics need this. So do routes that match headers, because a send does not repeat the
// headers of its route lookup.
void keep_producer_choice(TopicRoute& topic) {
  const bool matches_headers =
      std::ranges::any_of(topic.send_rules, [](const routing::Route& rule) { return !rule.match.headers.empty(); });
  BrokerNames writable;
  for (const wire::QueueData& queues : topic.data.queue_datas) {
    if (queues.write_queue_nums > 0) writable.insert(queues.broker_name);
  }
  for (routing::Route& rule : topic.send_rules) {
    if (topic.data.order_topic_conf) {
      rule.destinations.push_back({.cluster = std::string(kProxyCluster), .weight = 0});
    } else if (matches_headers) {
      add_destination(rule, 0, writable);
    }
  }
}

}  // namespace

const routing::Route& TopicRoute::rule_for(const routing::Request& request) const {
  return *routing::find_route(request.code == routing::kSends ? send_rules : read_rules, request);
}

TopicRoute build_topic_route(std::span<const ResolvedRoute> routes) {
  TopicRoute topic;
  Brokers brokers;
  std::map<std::string, wire::QueueData> queues;
  topic.auto_create = std::ranges::all_of(routes, [](const ResolvedRoute& one) { return one.cluster->auto_create; });
  for (const ResolvedRoute& resolved : routes) {
    const std::vector<Member> members = members_of(resolved);
    const xds::Cluster& cluster = *resolved.cluster;
    if (applies_to(*resolved.route, routing::kSends)) topic.send_rules.push_back(send_rule(resolved, members));
    if (applies_to(*resolved.route, routing::kReads)) topic.read_rules.push_back(read_rule(resolved, members));
    for (const Member& member : members)
      add_queues(queues[member.endpoint->broker_name], *resolved.route, *member.endpoint);
    brokers.merge(brokers_of(*resolved.endpoints));
    if (!cluster.order_topic_conf.empty()) topic.data.order_topic_conf = cluster.order_topic_conf;
    if (!cluster.topic_queue_mapping.empty()) topic.topic_queue_mapping = cluster.topic_queue_mapping;
    if (std::ranges::count(topic.clusters, cluster.name) == 0) topic.clusters.push_back(cluster.name);
  }
  for (auto& [name, queue_data] : queues) {
    topic.data.broker_datas.push_back(std::move(brokers.at(name)));
    topic.data.queue_datas.push_back(std::move(queue_data));
  }
  const routing::Route no_match{.name = "(no match)"};
  topic.send_rules.push_back(no_match);
  topic.read_rules.push_back(no_match);
  keep_producer_choice(topic);
  return topic;
}

Brokers brokers_of(const xds::LoadAssignment& endpoints) {
  Brokers up, down;
  for (const xds::Locality& locality : endpoints.localities) {
    for (const xds::Endpoint& endpoint : locality.endpoints) {
      wire::BrokerData& broker = (is_up(endpoint) ? up : down)[endpoint.broker_name];
      broker.broker_addrs.emplace(endpoint.broker_id, endpoint.address());
      broker.broker_name = endpoint.broker_name;
      broker.cluster = endpoint.cluster_name;
      broker.enable_acting_master = endpoint.enable_acting_master;
      if (!endpoint.zone_name.empty()) broker.zone_name = endpoint.zone_name;
    }
  }
  up.merge(down);
  return up;
}

}  // namespace gantry::xds_client
