#include "proxy/admin/stats.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "prometheus/text_writer.h"
#include "proxy/admin/converted_groups_view.h"
#include "proxy/admin/xds_view.h"
#include "wire/code_names.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;

namespace {

using prometheus::labels;
using prometheus::SeriesType;

constexpr std::size_t kTextBytesMax = std::size_t{64} << 20;

struct FilterStat {
  std::string name;
  SeriesType type;
  std::uint64_t value;
};

// What the filter counts and there is here too: nothing waits for a connection, so there are no *_pending.
std::vector<FilterStat> filter_stats(const ProxyView& view) {
  const auto sum = [&](auto number, std::int32_t of = 0) {
    std::uint64_t all = 0;
    for (const Traffic::Series& series : view.traffic) {
      if (of == 0 || series.code == of) all += std::invoke(number, series);
    }
    return all;
  };
  using Series = Traffic::Series;
  std::vector<FilterStat> stats;
  const auto counter = [&](const char* name, std::uint64_t value) {
    stats.push_back({name, SeriesType::counter, value});
  };
  const std::uint64_t requests = sum(&Series::requests), succeeded = sum(&Series::succeeded),
                      failed = sum(&Series::failed);
  counter("request", requests);
  counter("request_decoding_error", view.malformed_requests);
  counter("request_decoding_success", requests);
  counter("response", succeeded + failed);
  counter("response_decoding_error", view.malformed_responses);
  counter("response_decoding_success", succeeded + failed);
  counter("response_error", failed);
  counter("response_success", succeeded);
  static constexpr std::pair<const char*, std::int32_t> kCodes[] = {
      {"heartbeat", code::kHeartBeat},
      {"unregister", code::kUnregisterClient},
      {"get_topic_route", code::kGetRouteinfoByTopic},
      {"send_message_v1", code::kSendMessage},
      {"send_message_v2", code::kSendMessageV2},
      {"pop_message", code::kPopMessage},
      {"ack_message", code::kAckMessage},
      {"get_consumer_list", code::kGetConsumerListByGroup},
  };
  for (const auto& [name, of] : kCodes) counter(name, sum(&Series::requests, of));
  stats.push_back({"request_active", SeriesType::gauge, sum(&Series::active)});
  for (const auto& [name, of] : kCodes) {
    if (of == code::kSendMessage || of == code::kSendMessageV2 || of == code::kPopMessage ||
        of == code::kGetRouteinfoByTopic)
      stats.push_back({fmt::format("{}_active", name), SeriesType::gauge, sum(&Series::active, of)});
  }
  return stats;
}

std::string code_name(std::int32_t request) {
  const std::string_view name = wire::name_of_request(request);
  return name.empty() ? "other" : std::string(name);
}

void write_access_metrics(prometheus::TextWriter& out, const AccessView& access) {
  out.family("gantry_proxy_acl_denied_total", SeriesType::counter, "Requests that access control has denied.");
  out.sample(labels({{"reason", "unauthenticated"}}), access.denials.unauthenticated);
  out.sample(labels({{"reason", "forbidden"}}), access.denials.forbidden);
  out.sample(labels({{"reason", "unavailable"}}), access.denials.unavailable);
  out.family("gantry_proxy_acl_users", SeriesType::gauge, "Users that the proxy knows.");
  out.sample({}, access.users);
  if (!access.age_s) return;
  out.family("gantry_proxy_acl_age_seconds", SeriesType::gauge, "Time since users and policies were last read.");
  out.sample({}, *access.age_s);
}

}  // namespace

std::string stats_text(const ProxyView& view, std::string_view prefix) {
  std::string text;
  for (const FilterStat& stat : filter_stats(view))
    fmt::format_to(std::back_inserter(text), "rocketmq.{}.{}: {}\n", prefix, stat.name, stat.value);
  return text;
}

std::string prometheus_text(const ProxyView& view, std::string_view prefix) {
  prometheus::TextWriter out(kTextBytesMax);
  const std::string own = labels({{"stat_prefix", prefix}});
  for (const FilterStat& stat : filter_stats(view)) {
    out.family("rocketmq_" + stat.name, stat.type, "As Envoy's rocketmq_proxy filter counts it.");
    out.sample(own, stat.value);
  }
  const auto by_series = [&](const char* name, SeriesType type, const char* help, auto write) {
    out.family(name, type, help);
    for (const Traffic::Series& series : view.traffic) {
      if (series.topic == Traffic::kRetired) continue;
      const std::string request = code_name(series.code);
      write(series, labels({{"cluster", series.cluster}, {"request", request}, {"topic", series.topic}}));
    }
  };
  by_series("gantry_proxy_requests_total", SeriesType::counter, "Requests of clients.",
            [&](const auto& series, const std::string& of) { out.sample(of, series.requests); });
  by_series("gantry_proxy_failures_total", SeriesType::counter, "Requests whose answer says that something went wrong.",
            [&](const auto& series, const std::string& of) { out.sample(of, series.failed); });
  by_series("gantry_proxy_request_seconds", SeriesType::histogram,
            "From a request to its answer, the wait for messages included.",
            [&](const auto& series, const std::string& of) { out.histogram(of, series.latency, 1'000'000); });

  const auto by_endpoint = [&](const char* name, SeriesType type, const char* help, auto number) {
    out.family(name, type, help);
    for (const EndpointView& endpoint : view.endpoints)
      out.sample(labels({{"broker_address", endpoint.address}}), std::invoke(number, endpoint));
  };
  using Endpoint = EndpointView;
  by_endpoint("gantry_proxy_broker_connections", SeriesType::gauge, "Connections to the broker, one for each client.",
              &Endpoint::connections);
  by_endpoint("gantry_proxy_broker_requests_active", SeriesType::gauge,
              "Requests without an answer yet, but for those that wait for messages.", &Endpoint::active);
  by_endpoint("gantry_proxy_broker_requests_waiting", SeriesType::gauge, "Requests that wait for messages.",
              &Endpoint::waiting);
  by_endpoint("gantry_proxy_broker_requests_total", SeriesType::counter, "Requests to the broker.",
              &Endpoint::requests);
  by_endpoint("gantry_proxy_broker_unanswered_total", SeriesType::counter, "Requests that it did not answer.",
              &Endpoint::failures);
  by_endpoint("gantry_proxy_broker_refused_total", SeriesType::counter,
              "Requests refused here: it gives no answers, or is at a limit.", &Endpoint::refused);
  by_endpoint("gantry_proxy_broker_ejected", SeriesType::gauge,
              "1: it gives no answers, and is asked nothing else until it does.",
              [](const Endpoint& endpoint) { return endpoint.ejected ? 1 : 0; });
  by_endpoint("gantry_proxy_broker_hangs", SeriesType::gauge,
              "1: it answers, but no messages that are sent; producers are told to take others.",
              [](const Endpoint& endpoint) { return endpoint.hangs ? 1 : 0; });

  const auto by_listener = [&](const char* name, SeriesType type, const char* help, auto number) {
    out.family(name, type, help);
    for (const ListenerView& listener : view.listeners)
      out.sample(labels({{"listener", listener.address}}), std::invoke(number, listener));
  };
  by_listener("gantry_proxy_connections", SeriesType::gauge, "Connections of clients.", &ListenerView::connections);
  by_listener("gantry_proxy_connections_total", SeriesType::counter, "Connections of clients since the start.",
              &ListenerView::accepted);
  by_listener("gantry_proxy_connections_refused_total", SeriesType::counter, "Connections closed at once: too many.",
              &ListenerView::refused);

  out.family("gantry_proxy_rate_limited_total", SeriesType::counter,
             "Requests refused because their client made more than --client-rate.");
  out.sample({}, static_cast<double>(view.rate_limited));
  out.family("gantry_proxy_brokers_without_port", SeriesType::gauge,
             "Brokers whose port in --broker-ports collides or is in use.");
  out.sample({}, static_cast<double>(view.brokers_without_port));
  out.family("gantry_proxy_cluster_reachable", SeriesType::gauge,
             "1: the cluster's name servers answered when they were asked last.");
  for (const ClusterView& cluster : view.clusters)
    out.sample(labels({{"cluster", cluster.name}}), cluster.answered ? 1 : 0);
  out.family("gantry_proxy_config_valid", SeriesType::gauge,
             "0: the file of clusters and routes has an error, and what it said before is in use.");
  out.sample({}, view.config_error.empty() ? 1 : 0);
  write_converted_group_metrics(out, view.converted_groups);
  out.family("gantry_proxy_acl_unchecked", SeriesType::gauge,
             "1: a broker stores users that nobody checks, and the proxy has neither --acl nor --acl=false.");
  out.sample({}, view.has_unchecked_users ? 1 : 0);
  if (view.access) write_access_metrics(out, *view.access);
  if (view.xds) write_xds_metrics(out, *view.xds);
  return out.take();
}

std::string clusters_text(const ProxyView& view) {
  std::string text;
  for (const ClusterView& cluster : view.clusters) {
    fmt::format_to(std::back_inserter(text), "{}::name_servers::{}\n{}::name_servers_answered::{}\n", cluster.name,
                   cluster.name_servers, cluster.name, cluster.answered);
    for (const BrokerView& broker : cluster.brokers) {
      const std::string of = fmt::format("{}::{}", cluster.name, broker.master.empty() ? "no master" : broker.master);
      fmt::format_to(std::back_inserter(text), "{}::broker::{}\n{}::slaves::{}\n", of, broker.name, of, broker.slaves);
      if (broker.hidden) fmt::format_to(std::back_inserter(text), "{}::hidden_by_the_same_name::true\n", of);
      const EndpointView* endpoint = endpoint_at(view, broker.reached);
      if (endpoint == nullptr) continue;
      fmt::format_to(
          std::back_inserter(text),
          "{0}::cx_active::{1}\n{0}::rq_active::{2}\n{0}::rq_waiting::{3}\n{0}::rq_total::{4}\n{0}::rq_error::{5}\n"
          "{0}::health_flags::{6}\n",
          of, endpoint->connections, endpoint->active, endpoint->waiting, endpoint->requests, endpoint->failures,
          endpoint->ejected ? "/failed_active_hc"
          : endpoint->hangs ? "/failed_outlier_check"
                            : "healthy");
    }
  }
  return text;
}

}  // namespace gantry::proxy
