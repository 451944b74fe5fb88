#include "xds_server/admin.h"

#include <algorithm>
#include <boost/json/value.hpp>

#include "base/json_members.h"
#include "http/metrics_response.h"
#include "prometheus/text_writer.h"
#include "rpc/call_counts.h"

namespace gantry::xds_server {
namespace {

namespace json = boost::json;
using prometheus::labels;
using prometheus::SeriesType;

constexpr std::size_t kMetricsBytesMax = 1 << 20;

std::int64_t age_s(const AdsService::Stream& stream) {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() - stream.opened_at).count();
}

json::object proxy_json(const AdsService::Stream& stream) {
  json::object resources;
  for (const xds::Type type : xds::kTypes) {
    const Subscriptions& subscriptions = stream.session.subscriptions(type);
    resources[to_string(type)] = json::object{{"state", to_string(subscriptions.ack_state())},
                                              {"version", subscriptions.version()},
                                              {"subscribed", subscriptions.size()},
                                              {"pending", subscriptions.pending()},
                                              {"error", text_or_null(subscriptions.error())}};
  }
  const Node& node = stream.session.node();
  return {{"node", text_or_null(node.id)},
          {"nodeCluster", text_or_null(node.cluster)},
          {"userAgent", text_or_null(node.user_agent)},
          {"address", stream.call->peer().address},
          {"certificate", text_or_null(stream.call->peer().common_name)},
          {"protocol", to_string(stream.session.protocol())},
          {"connectedSeconds", age_s(stream)},
          {"resources", std::move(resources)}};
}

http::Response proxies(const AdminSources& sources, std::string_view node) {
  json::array list;
  for (const auto& [id, stream] : sources.ads.streams()) {
    if (node.empty() || stream.session.node().id == node) list.push_back(proxy_json(stream));
  }
  return http::json(json::object{{"proxies", std::move(list)}});
}

http::Response clusters(const AdminSources& sources) {
  json::array list;
  for (const auto& poller : sources.publisher.pollers()) {
    const NameServers& servers = poller->name_servers();
    json::array brokers;
    for (const auto& [name, broker] : servers.brokers()) {
      json::object addresses;
      for (const auto& [id, address] : broker.broker_addrs) addresses[std::to_string(id)] = address;
      brokers.push_back(json::object{
          {"name", name}, {"addresses", std::move(addresses)}, {"registered", !servers.is_unregistered(name)}});
    }
    list.push_back(json::object{{"name", poller->name()},
                                {"nameServers", json::array(servers.addresses().begin(), servers.addresses().end())},
                                {"error", text_or_null(servers.error())},
                                {"disagreement", text_or_null(rocketmq::summarize(servers.disagreements()))},
                                {"brokers", std::move(brokers)}});
  }
  return http::json(json::object{{"clusters", std::move(list)}, {"configError", text_or_null(sources.config_error())}});
}

// A replica stays ready through an outage of the name servers, because it still serves the known routes.
http::Response readiness(const AdminSources& sources) {
  std::string text = sources.cache.is_warm() ? "ready\n" : "not ready: waiting for the name servers\n";
  for (const auto& poller : sources.publisher.pollers()) {
    const NameServers& servers = poller->name_servers();
    text += fmt::format("cluster {}: {}\n", poller->name(), servers.is_available() ? "available" : servers.error());
  }
  if (const std::string error = sources.config_error(); !error.empty())
    text += fmt::format("the previous configuration is in use: {}\n", error);
  return http::text(std::move(text), sources.cache.is_warm() ? 200 : 503);
}

http::Response overview(const AdminSources& sources) {
  constexpr std::string_view kRow = "{:<23} {:<21} {:<9} {:<13} {:<13} {}\n";
  std::string text = readiness(sources).body + "\n";
  text += fmt::format(kRow, "NODE", "ADDRESS", "PROTOCOL", "ROUTES", "CLUSTERS", "ENDPOINTS");
  for (const auto& [id, stream] : sources.ads.streams()) {
    const AdsSession& session = stream.session;
    std::vector<std::string> cells;
    std::string errors;
    for (const xds::Type type : xds::kTypes) {
      const Subscriptions& subscriptions = session.subscriptions(type);
      const AckState state = subscriptions.ack_state();
      cells.push_back(state == AckState::none ? "-" : fmt::format("{} {}", subscriptions.size(), to_string(state)));
      if (state == AckState::nacked) errors += fmt::format("  NACK: {}\n", subscriptions.error());
    }
    text += fmt::format(kRow, session.node().id, stream.call->peer().address, to_string(session.protocol()), cells[0],
                        cells[1], cells[2]);
    text += errors;
  }
  return http::text(std::move(text));
}

void write_stream_metrics(const AdsService& ads, prometheus::TextWriter& out) {
  const auto count = [&](const auto& matches) {
    return std::ranges::count_if(ads.streams(), [&](const auto& entry) { return matches(entry.second.session); });
  };
  out.family("gantry_xds_streams", SeriesType::gauge, "Open ADS streams.");
  for (const Protocol protocol : {Protocol::delta, Protocol::state_of_the_world}) {
    out.sample(labels({{"protocol", to_string(protocol)}}),
               count([&](const AdsSession& session) { return session.protocol() == protocol; }));
  }
  out.family("gantry_xds_ack_state_streams", SeriesType::gauge, "ADS streams by resource type and ACK state.");
  for (const xds::Type type : xds::kTypes) {
    for (const AckState state : {AckState::sent, AckState::acked, AckState::nacked}) {
      out.sample(labels({{"type", to_string(type)}, {"state", to_string(state)}}),
                 count([&](const AdsSession& session) { return session.subscriptions(type).ack_state() == state; }));
    }
  }
  using Counters = AdsService::Counters;
  const auto counter = [&](std::string_view name, std::string_view help, std::uint64_t Counters::* value) {
    out.family(name, SeriesType::counter, help);
    for (const xds::Type type : xds::kTypes) out.sample(labels({{"type", to_string(type)}}), ads.counters(type).*value);
  };
  counter("gantry_xds_responses_total", "Discovery responses sent.", &Counters::responses);
  counter("gantry_xds_response_bytes_total", "Bytes of discovery responses sent.", &Counters::response_bytes);
  counter("gantry_xds_nacks_total", "Discovery responses that a client rejected.", &Counters::nacks);
}

void write_cluster_metrics(const Publisher& publisher, prometheus::TextWriter& out) {
  const auto family = [&](std::string_view name, SeriesType type, std::string_view help,
                          const std::function<std::uint64_t(const ClusterPoller&)>& value) {
    out.family(name, type, help);
    for (const auto& poller : publisher.pollers()) out.sample(labels({{"cluster", poller->name()}}), value(*poller));
  };
  family("gantry_xds_name_servers_up", SeriesType::gauge, "1 if a name server of the cluster lists brokers.",
         [](const ClusterPoller& poller) { return poller.name_servers().is_available(); });
  family("gantry_xds_name_server_disagreements", SeriesType::gauge,
         "Broker entries that a name server lacks, or lists with another master than the others.",
         [](const ClusterPoller& poller) { return poller.name_servers().disagreements().size(); });
  family("gantry_xds_route_queries_total", SeriesType::counter, "Route queries to the name servers.",
         &ClusterPoller::queries);
  family("gantry_xds_route_query_failures_total", SeriesType::counter, "Route queries that failed.",
         &ClusterPoller::failed_queries);
}

http::Response metrics(const AdminSources& sources) {
  prometheus::TextWriter out(kMetricsBytesMax);
  const auto gauge = [&](std::string_view name, std::string_view help, std::size_t value) {
    out.family(name, SeriesType::gauge, help);
    out.sample("", value);
  };
  gauge("gantry_xds_topics", "Topics being polled.", sources.publisher.topics());
  gauge("gantry_xds_layouts", "Clusters that the topics share.", sources.publisher.layouts());
  gauge("gantry_xds_subscriptions", "Subscriptions by name, of all streams.", sources.cache.subscriptions());
  gauge("gantry_xds_config_valid", "0 if the configuration file is invalid.", sources.config_error().empty() ? 1 : 0);
  write_stream_metrics(sources.ads, out);
  write_cluster_metrics(sources.publisher, out);
  return http::metrics_response(out.take() + rpc::call_series());
}

}  // namespace

void add_admin_routes(http::Server& server, const AdminSources& sources) {
  server.get("/", [sources](const http::Request&) { return overview(sources); });
  server.get("/healthz", [](const http::Request&) { return http::text("ok\n"); });
  server.get("/ready", [sources](const http::Request&) { return readiness(sources); });
  server.get("/metrics", [sources](const http::Request&) { return metrics(sources); });
  server.get("/clusters", [sources](const http::Request&) { return clusters(sources); });
  server.get("/proxies",
             [sources](const http::Request& request) { return proxies(sources, request.parameter("node")); });
}

}  // namespace gantry::xds_server
