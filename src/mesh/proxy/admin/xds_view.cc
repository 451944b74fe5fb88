#include "proxy/admin/xds_view.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <ranges>

#include "base/json_members.h"
#include "queueing/topic_names.h"

namespace gantry::proxy {

namespace json = boost::json;
using xds_client::TopicState;

namespace {

constexpr std::size_t kXdsDashboardTopicsMax = 50;

bool has_problem(const XdsTopicView& topic) { return topic.state != TopicState::loading && !topic.problem.empty(); }

bool is_stale(const XdsTopicView& topic, const XdsView& view) {
  return topic.updated_ms && (has_problem(topic) || !view.connection.connected || !view.server_stale_reason.empty());
}

json::array xds_brokers_json(const xds_client::TopicRoute& route) {
  json::array brokers;
  for (const wire::QueueData& queues : route.data.queue_datas) {
    brokers.push_back(json::object{{"name", queues.broker_name},
                                   {"read_queues", queues.read_queue_nums},
                                   {"write_queues", queues.write_queue_nums}});
  }
  return brokers;
}

json::object xds_topic_json(const XdsTopicView& topic, const XdsView& view) {
  const xds_client::TopicRoute none;
  const xds_client::TopicRoute& route = topic.state == TopicState::ready ? *topic.route : none;
  return {{"topic", topic.name},
          {"state", xds_client::to_string(topic.state)},
          {"stale", is_stale(topic, view)},
          {"problem", text_or_null(topic.problem)},
          {"version", text_or_null(topic.version)},
          {"fetch_ms", topic.fetch_ms ? json::value(*topic.fetch_ms) : json::value()},
          {"age_ms", topic.updated_ms ? json::value(view.now_ms - *topic.updated_ms) : json::value()},
          {"clusters", json::array(route.clusters.begin(), route.clusters.end())},
          {"brokers", xds_brokers_json(route)}};
}

// The brokers that serve reads but no sends. Retry topics do not count, because producers do not use them.
json::array read_only_brokers(const XdsView& view) {
  struct Access {
    bool reads = false, writes = false;
  };
  std::map<std::string_view, Access> brokers;
  for (const XdsTopicView& topic : view.topics) {
    if (topic.state != TopicState::ready || queueing::is_retry_topic(topic.name)) continue;
    for (const wire::QueueData& queues : topic.route->data.queue_datas) {
      brokers[queues.broker_name].reads |= queues.read_queue_nums > 0;
      brokers[queues.broker_name].writes |= queues.write_queue_nums > 0;
    }
  }
  json::array names;
  for (const auto& [name, access] : brokers) {
    if (access.reads && !access.writes) names.emplace_back(name);
  }
  return names;
}

json::object xds_summary_json(const XdsView& view) {
  const XdsConnectionStatus& connection = view.connection;
  const bool connected = connection.connected;
  return {{"servers", view.servers},
          {"node_id", view.node_id},
          {"connected", connected},
          {"server", connected ? json::value(connection.server) : json::value()},
          {"protocol", connected ? json::value(xds_client::to_string(connection.protocol)) : json::value()},
          {"disconnected_ms", connected ? json::value() : json::value(view.now_ms - connection.changed_ms)},
          {"stale_reason", text_or_null(xds_stale_reason(view))},
          {"parked_requests", view.parked_requests},
          {"read_only_brokers", read_only_brokers(view)},
          {"topics_total", view.topics.size()}};
}

}  // namespace

json::object xds_config_json(const XdsView& view) {
  json::array topics, resources;
  for (const XdsTopicView& topic : view.topics) topics.push_back(xds_topic_json(topic, view));
  for (const XdsResourceView& resource : view.resources) {
    resources.push_back(json::object{{"type", xds::to_string(resource.type)},
                                     {"name", resource.name},
                                     {"status", resource.status},
                                     {"version", text_or_null(resource.version)},
                                     {"error", text_or_null(resource.error)}});
  }
  json::object dump = xds_summary_json(view);
  dump["topics"] = std::move(topics);
  dump["resources"] = std::move(resources);
  return dump;
}

json::object xds_dashboard_json(const XdsView& view) {
  std::vector<const XdsTopicView*> ordered;
  ordered.reserve(view.topics.size());
  for (const XdsTopicView& topic : view.topics) ordered.push_back(&topic);
  std::ranges::stable_sort(ordered, std::greater(), [&](const XdsTopicView* topic) {
    return std::tuple(has_problem(*topic), topic->state != TopicState::missing,
                      topic->updated_ms.value_or(view.now_ms));
  });
  json::array topics;
  for (const XdsTopicView* topic : ordered | std::views::take(kXdsDashboardTopicsMax))
    topics.push_back(xds_topic_json(*topic, view));
  json::object dashboard = xds_summary_json(view);
  dashboard["topics"] = std::move(topics);
  return dashboard;
}

void write_xds_metrics(prometheus::TextWriter& out, const XdsView& view) {
  using enum prometheus::SeriesType;
  const auto write = [&](std::string_view name, prometheus::SeriesType type, std::string_view help,
                         std::uint64_t value) {
    out.family(name, type, help);
    out.sample({}, value);
  };
  const XdsConnectionStatus& connection = view.connection;
  write("gantry_proxy_xds_connected", gauge, "1 while connected to a control plane.", connection.connected ? 1 : 0);
  write("gantry_proxy_xds_connections_total", counter, "Streams established.", connection.connections);
  write("gantry_proxy_xds_updates_accepted_total", counter, "Responses that were ACKed.", connection.accepted);
  write("gantry_proxy_xds_updates_rejected_total", counter, "Invalid responses.", connection.rejected);
  write("gantry_proxy_xds_fetch_timeouts_total", counter, "Route fetches that timed out.", view.fetch_timeouts);
  write("gantry_proxy_xds_parked_requests", gauge, "Requests waiting for a route.", view.parked_requests);
  write("gantry_proxy_xds_parked_bytes", gauge, "Size of the requests waiting for a route.", view.parked_bytes);
  write("gantry_proxy_xds_parked_overflows_total", counter, "Requests that exceeded the parking limit.",
        view.parked_overflows);
  write("gantry_proxy_xds_stale_topics", gauge, "Topics whose route may be out of date.",
        std::ranges::count_if(view.topics, [&](const XdsTopicView& topic) { return is_stale(topic, view); }));
  out.family("gantry_proxy_xds_topics", gauge, "Subscribed topics.");
  for (const TopicState state :
       {TopicState::loading, TopicState::ready, TopicState::missing, TopicState::unavailable}) {
    out.sample(prometheus::labels({{"state", xds_client::to_string(state)}}),
               std::ranges::count(view.topics, state, &XdsTopicView::state));
  }
}

}  // namespace gantry::proxy
