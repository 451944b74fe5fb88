#include "proxy/admin/admin_json.h"

#include "base/json_members.h"
#include "proxy/admin/xds_view.h"

namespace gantry::proxy {

namespace json = boost::json;

namespace {

json::object match_json(const routing::StringMatch& match) {
  json::object out;
  out[routing::to_string(match.kind())] = match.text();
  if (match.ignore_case()) out["ignoreCase"] = true;
  return out;
}

json::object match_json(const routing::NamedMatch& match) {
  json::object out;
  if (const auto* text = std::get_if<routing::StringMatch>(&match.value)) out = match_json(*text);
  if (const auto* presence = std::get_if<routing::Presence>(&match.value)) out["present"] = presence->present;
  if (const auto* range = std::get_if<routing::IntegerRange>(&match.value))
    out["range"] = json::object{{"start", range->start}, {"end", range->end}};
  if (match.invert) out["invert"] = true;
  if (match.missing_as_empty) out["missingAsEmpty"] = true;
  return out;
}

json::value labels_json(const routing::Labels& labels) {
  json::object all;
  for (const auto& [name, value] : labels) all[name] = value;
  return all;
}

json::value named_json(const std::vector<routing::NamedMatch>& matches) {
  json::object all;
  for (const auto& match : matches) {
    const auto [first, is_new] = all.emplace(match.name, match_json(match));
    if (is_new) continue;
    // Envoy's routes may put several conditions on one header.
    first->value().as_object().emplace("and", json::array()).first->value().as_array().push_back(match_json(match));
  }
  return all;
}

json::value route_json(const routing::Route& route) {
  json::object match;
  if (route.match.topic) match["topic"] = match_json(*route.match.topic);
  if (!route.match.codes.empty()) match["codes"] = json::array(route.match.codes.begin(), route.match.codes.end());
  if (!route.match.headers.empty()) match["headers"] = named_json(route.match.headers);
  if (!route.match.source.empty()) match["source"] = named_json(route.match.source);
  json::array destinations;
  for (const routing::Destination& destination : route.destinations) {
    json::object to{{"cluster", destination.cluster}, {"weight", destination.weight}};
    if (!destination.subset.empty()) to["subset"] = labels_json(destination.subset);
    destinations.push_back(std::move(to));
  }
  return json::object{{"name", route.name},
                      {"match", std::move(match)},
                      {"to", std::move(destinations)},
                      {"balance", routing::to_string(route.sending.balance)},
                      {"retries", route.sending.moves_messages() ? route.sending.retries_max() : 0}};
}

}  // namespace

json::value config_json(const ProxyView& view) {
  json::object clusters;
  for (const ClusterView& cluster : view.clusters) clusters[cluster.name] = cluster.name_servers;
  json::array routes;
  for (const routing::Route& route : *view.routes) routes.push_back(route_json(route));
  json::object dump{
      {"clusters", std::move(clusters)}, {"routes", std::move(routes)}, {"error", text_or_null(view.config_error)}};
  if (view.xds) dump["xds"] = xds_config_json(*view.xds);
  return dump;
}

json::value clusters_json(const ProxyView& view) {
  json::array clusters;
  for (const ClusterView& cluster : view.clusters) {
    json::array brokers;
    for (const BrokerView& broker : cluster.brokers) {
      json::object one{{"name", broker.name},
                       {"master", text_or_null(broker.master)},
                       {"slaves", broker.slaves},
                       {"hidden", broker.hidden}};
      const EndpointView* endpoint = endpoint_at(view, broker.reached);
      if (endpoint != nullptr) {
        one["connections"] = endpoint->connections;
        one["active"] = endpoint->active;
        one["waiting"] = endpoint->waiting;
        one["requests"] = endpoint->requests;
        one["unanswered"] = endpoint->failures;
        one["refused"] = endpoint->refused;
        one["ejected"] = endpoint->ejected;
        one["hangs"] = endpoint->hangs;
      }
      brokers.push_back(std::move(one));
    }
    clusters.push_back(json::object{{"name", cluster.name},
                                    {"nameServers", cluster.name_servers},
                                    {"answered", cluster.answered},
                                    {"brokers", std::move(brokers)}});
  }
  return clusters;
}

json::value listeners_json(const ProxyView& view) {
  json::array listeners;
  for (const ListenerView& listener : view.listeners) {
    listeners.push_back(json::object{{"address", listener.address},
                                     {"broker", text_or_null(listener.broker)},
                                     {"connections", listener.connections}});
  }
  return listeners;
}

json::value explanation_json(const Explanation& explanation) {
  json::array skipped, to;
  for (const auto& one : explanation.skipped)
    skipped.push_back(json::object{{"route", one.route}, {"because", one.because_of}});
  for (const auto& share : explanation.shares) {
    to.push_back(json::object{{"cluster", share.cluster},
                              {"subset", labels_json(share.subset)},
                              {"weight", share.weight},
                              {"share", share.share < 0 ? json::value() : json::value(share.share)},
                              {"brokers", json::array(share.brokers.begin(), share.brokers.end())},
                              {"silent", json::array(share.silent.begin(), share.silent.end())},
                              {"whyNone", text_or_null(share.why_none)}});
  }
  return json::object{{"route", text_or_null(explanation.route)},
                      {"changesInSeconds", explanation.changes_in.count()},
                      {"skipped", std::move(skipped)},
                      {"to", std::move(to)}};
}

}  // namespace gantry::proxy
