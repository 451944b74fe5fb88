#include "proxy/router/route_rules.h"

#include <utility>

#include "net/clock.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/upstream/upstream_session.h"

namespace gantry::proxy {

void RouteRules::use(routing::RouteTable table) {
  std::vector<std::string> names;
  for (const ClusterPtr& cluster : clusters_.all()) names.push_back(cluster->name);
  configured_.use(std::move(table), names, net::steady_now_ms());
}

bool RouteRules::empty() const { return clusters_.on_demand() == nullptr && configured_.none(net::steady_now_ms()); }

RouteRules::RoutePtr RouteRules::find(const routing::Request& request) const {
  if (const OnDemandTopics* topics = clusters_.on_demand()) return topics->rule_for(request);
  const std::int64_t now_ms = net::steady_now_ms();
  if (configured_.none(now_ms)) return nullptr;
  return configured_.find(request, now_ms,
                          [&](const routing::Route& route) { return has_writable_broker(route, request.topic); });
}

RouteRules::RoutePtr RouteRules::find(std::int32_t direction, std::string_view topic,
                                      const ActiveRequest& request) const {
  return find({topic, direction, request.command.fields, request.session->client_labels()});
}

bool RouteRules::has_writable_broker(const routing::Route& route, std::string_view topic) const {
  return clusters_.any_broker_of(topic, [&](const Cluster& cluster, const wire::BrokerData& broker) {
    const auto* destination = routing::destination_of(route, cluster.name, cluster.labels_of(broker.broker_name));
    return destination != nullptr && destination->weight > 0 && clusters_.master(broker.broker_name) != nullptr;
  });
}

bool RouteRules::rejects(const ActiveRequest& request) const {
  const routing::RouteTable& table = *configured_.table();
  if (table.empty() || !table.back().destinations.empty() || request.is_internal) return false;
  const std::string topic = named_topic(request.command).value_or("");
  const bool is_lookup = request.command.code == wire::request_code::kGetRouteinfoByTopic;
  const auto leads_nowhere = [&](std::int32_t direction) {
    const routing::Request routed{topic, direction, request.command.fields, request.session->client_labels()};
    const RoutePtr route = find(routed);
    return route && route->destinations.empty() && (is_lookup || !routing::depends_on_headers(table, routed));
  };
  if (is_lookup) return leads_nowhere(routing::kSends) && leads_nowhere(routing::kReads);
  const auto direction = routing::routed_as(request.command.code);
  return direction && leads_nowhere(*direction);
}

bool RouteRules::is_misdirected(const routing::Route& route, const ActiveRequest& send) const {
  const Cluster* owner = send.broker ? clusters_.owner(*send.broker) : nullptr;
  if (owner == nullptr) return false;
  const auto labels = owner->labels.find(*send.broker);
  if (labels == owner->labels.end() || routing::destination_of(route, owner->name, labels->second) != nullptr)
    return false;
  // Clients send routing headers with the lookup only, so the send alone cannot show which rule applied.
  return !routing::depends_on_headers(
      *configured_.table(), {send.topic(), routing::kSends, send.command.fields, send.session->client_labels()});
}

}  // namespace gantry::proxy
