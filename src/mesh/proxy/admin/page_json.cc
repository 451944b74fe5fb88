#include "proxy/admin/page_json.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <vector>

#include "base/letter_case.h"
#include "base/json_members.h"
#include "proxy/admin/converted_groups_view.h"
#include "proxy/admin/outages_view.h"
#include "proxy/admin/xds_view.h"
#include "wire/code_names.h"

namespace gantry::proxy {

namespace json = boost::json;

namespace {

// Of requests that concern no topic, as heartbeats. No topic can have this name.
constexpr std::string_view kNoTopic = "(none)";

class Rates {
 public:
  explicit Rates(const RecentViews::Span& seen) : seen_(seen) {}

  // A second; unknown when nobody looked lately, and when the count has begun anew since.
  json::value operator()(std::uint64_t now, std::uint64_t before) const {
    if (seen_.before == nullptr || now < before) return nullptr;
    return static_cast<double>(now - before) * 1000.0 / static_cast<double>(seen_.ms);
  }
  const EndpointView* before(const std::string& address) const {
    return seen_.before == nullptr ? nullptr : endpoint_at(*seen_.before, address);
  }

 private:
  const RecentViews::Span& seen_;
};

// What was counted between two looks.
struct Counts {
  std::uint64_t requests = 0, failed = 0, answered = 0, took_us = 0;
  std::array<std::uint64_t, prometheus::LatencyHistogram<>::kPlaces> latency{};

  void add(const Traffic::Series& now, const Traffic::Series& before) {
    requests += now.requests - before.requests;
    failed += now.failed - before.failed;
    took_us += now.latency.sum_us() - before.latency.sum_us();
    for (std::size_t place = 0; place < latency.size(); ++place) {
      const std::uint64_t more = now.latency.count(place) - before.latency.count(place);
      latency[place] += more;
      answered += more;
    }
  }
  json::value mean_us() const {
    return answered == 0 ? json::value(nullptr) : json::value(static_cast<double>(took_us) / double(answered));
  }
  // The lowest bound of the histogram within which 99 of 100 were answered; null beyond the highest.
  json::value p99_within_us() const {
    std::uint64_t within = 0;
    for (std::size_t place = 0; answered > 0 && place < prometheus::kLatencyBoundsUs.size(); ++place) {
      within += latency[place];
      if (within * 100 >= answered * 99) return prometheus::kLatencyBoundsUs[place];
    }
    return nullptr;
  }
};

struct Topic {
  std::string_view name;
  std::set<std::string_view> clusters;
  std::uint64_t requests = 0, failures = 0;  // since the start
  std::optional<Counts> sends, reads, all;   // lately; all three or none are known
};

std::string_view topic_of(const Traffic::Series& series) {
  return series.topic.empty() ? kNoTopic : std::string_view(series.topic);
}

std::vector<Topic> topics_of(const RecentViews::Span& seen) {
  std::map<std::string_view, Topic> topics;
  for (std::size_t place = 0; place < seen.now->traffic.size(); ++place) {
    const Traffic::Series& series = seen.now->traffic[place];
    if (series.topic == Traffic::kRetired) continue;
    Topic& topic = topics[topic_of(series)];
    topic.name = topic_of(series);
    if (!series.cluster.empty()) topic.clusters.insert(series.cluster);
    topic.requests += series.requests;
    topic.failures += series.failed;
    const Traffic::Series* before = seen.series_before(place);
    if (before == nullptr) continue;
    if (!topic.all) topic.all = topic.sends = topic.reads = Counts{};
    topic.all->add(series, *before);
    if (routing::routed_as(series.code) == routing::kSends) topic.sends->add(series, *before);
    if (routing::routed_as(series.code) == routing::kReads) topic.reads->add(series, *before);
  }
  std::vector<Topic> listed;
  for (auto& [name, topic] : topics) listed.push_back(std::move(topic));
  return listed;
}

json::object topic_row(const Topic& topic, const RecentViews::Span& seen) {
  const Rates rate(seen);
  json::array clusters;
  for (const std::string_view cluster : topic.clusters) clusters.push_back(json::value(cluster));
  const auto requests = [](const std::optional<Counts>& counts) { return counts ? counts->requests : 0; };
  return {{"topic", topic.name},
          {"clusters", std::move(clusters)},
          {"sends_rate", rate(requests(topic.sends), 0)},
          {"reads_rate", rate(requests(topic.reads), 0)},
          {"failures_rate", rate(topic.all ? topic.all->failed : 0, 0)},
          {"send_mean_us", topic.sends ? topic.sends->mean_us() : json::value(nullptr)},
          {"send_p99_within_us", topic.sends ? topic.sends->p99_within_us() : json::value(nullptr)},
          {"requests", topic.requests},
          {"failures", topic.failures}};
}

bool is_failing(const Topic& topic) { return topic.all && topic.all->failed > 0; }

bool matches(const Topic& topic, const TopicQuery& query) {
  if (query.failing && !is_failing(topic)) return false;
  return contains_in_any_case(topic.name, query.search) ||
         std::ranges::any_of(topic.clusters,
                             [&](std::string_view cluster) { return contains_in_any_case(cluster, query.search); });
}

// `topics` are ascending by name, which decides among equals.
void sort_topics(std::vector<Topic>& topics, TopicQuery::Sort sort) {
  const auto most = [&](auto number) { std::ranges::stable_sort(topics, std::greater(), number); };
  switch (sort) {
    case TopicQuery::Sort::name: return;
    case TopicQuery::Sort::rate:
      return most([](const Topic& topic) {
        return std::pair(topic.all ? topic.sends->requests + topic.reads->requests : 0, topic.requests);
      });
    case TopicQuery::Sort::failures:
      return most([](const Topic& topic) { return std::pair(topic.all ? topic.all->failed : 0, topic.failures); });
  }
}

json::object broker_json(const BrokerView& broker, const RecentViews::Span& seen) {
  json::object one{{"name", broker.name},
                   {"master", text_or_null(broker.master)},
                   {"slaves", broker.slaves},
                   {"hidden", broker.hidden},
                   {"ejected", false},
                   {"hangs", false},
                   {"connections", 0},
                   {"active", 0},
                   {"waiting", 0},
                   {"responded_ago_ms", nullptr},
                   {"rejected_rate", seen.before ? json::value(0) : json::value(nullptr)},
                   {"requests_rate", seen.before ? json::value(0) : json::value(nullptr)},
                   {"unanswered_rate", seen.before ? json::value(0) : json::value(nullptr)}};
  const EndpointView* endpoint = endpoint_at(*seen.now, broker.reached);
  if (broker.hidden || endpoint == nullptr) return one;
  const Rates rates(seen);
  const EndpointView* before = rates.before(endpoint->address);
  one["ejected"] = endpoint->ejected;
  one["hangs"] = endpoint->hangs;
  one["connections"] = endpoint->connections;
  one["active"] = endpoint->active;
  one["waiting"] = endpoint->waiting;
  if (endpoint->silent_for_ms) one["responded_ago_ms"] = *endpoint->silent_for_ms;
  one["rejected_rate"] = rates(endpoint->rejected_sends, before ? before->rejected_sends : 0);
  one["requests_rate"] = rates(endpoint->requests, before ? before->requests : 0);
  one["unanswered_rate"] = rates(endpoint->failures, before ? before->failures : 0);
  return one;
}

// "topic prefix orders-, SEND_MESSAGE_V2, from address prefix 10.1."
std::string text_of(const routing::Match& match) {
  std::vector<std::string> parts;
  if (match.topic) parts.push_back("topic " + routing::describe(*match.topic));
  for (const std::int32_t code : match.codes) parts.push_back(code == routing::kSends ? "who sends" : "who reads");
  for (const auto& header : match.headers) parts.push_back(fmt::format("{}: {}", header.name, describe(header)));
  for (const auto& label : match.source) parts.push_back(fmt::format("from {} {}", label.name, describe(label)));
  return parts.empty() ? "everything" : fmt::format("{}", fmt::join(parts, ", "));
}

json::object route_row(const routing::Route& route) {
  json::array to;
  for (const routing::Destination& destination : route.destinations) {
    std::string subset;
    for (const auto& [name, value] : destination.subset)
      subset += fmt::format("{}{} {}", subset.empty() ? "" : ", ", name, value);
    to.push_back(
        json::object{{"cluster", destination.cluster}, {"subset", std::move(subset)}, {"weight", destination.weight}});
  }
  return {{"name", route.name},
          {"match", text_of(route.match)},
          {"to", std::move(to)},
          {"balance", routing::to_string(route.sending.balance)},
          {"retries", route.sending.moves_messages() ? route.sending.retries_max() : 0}};
}

constexpr std::pair<std::string_view, bool> kStateWords[] = {{"failing", true}};
using Sort = TopicQuery::Sort;
constexpr std::pair<std::string_view, Sort> kSortWords[] = {
    {"rate", Sort::rate}, {"failures", Sort::failures}, {"name", Sort::name}};

}  // namespace

Result<TopicQuery> parse_topic_query(const http::Parameters& given) {
  TopicQuery query;
  http::ListParameters parameters(given);
  parameters.search("search", query.search);
  parameters.word("state", kStateWords, query.failing);
  parameters.word("sort", kSortWords, query.sort);
  parameters.number("offset", Traffic::kSeriesMax, query.offset);
  parameters.number("limit", TopicQuery::kRowsMax, query.limit);
  if (auto read = parameters.end(); !read) return std::unexpected(read.error());
  return query;
}

json::object proxy_json(const RecentViews::Span& seen, std::int64_t now_ms) {
  const ProxyView& view = *seen.now;
  json::array listeners, clusters, routes;
  for (const ListenerView& listener : view.listeners) {
    listeners.push_back(json::object{{"address", listener.address},
                                     {"broker", text_or_null(listener.broker)},
                                     {"connections", listener.connections},
                                     {"refused", listener.refused}});
  }
  for (const ClusterView& cluster : view.clusters) {
    json::array brokers;
    for (const BrokerView& broker : cluster.brokers) brokers.push_back(broker_json(broker, seen));
    json::array missing(cluster.missing_brokers.begin(), cluster.missing_brokers.end());
    clusters.push_back(json::object{{"name", cluster.name},
                                    {"name_servers", cluster.name_servers},
                                    {"answered", cluster.answered},
                                    {"missing_brokers", std::move(missing)},
                                    {"brokers", std::move(brokers)}});
  }
  for (const routing::Route& route : *view.routes) routes.push_back(route_row(route));
  Counts lately;
  const Rates rate(seen);
  for (std::size_t place = 0; place < view.traffic.size(); ++place) {
    if (const Traffic::Series* before = seen.series_before(place)) lately.add(view.traffic[place], *before);
  }
  const Readiness readiness = readiness_of(view);
  json::object page{{"now_ms", now_ms},
                    {"ready", readiness.ready},
                    {"why", readiness.why},
                    {"draining", view.draining},
                    {"config_error", text_or_null(view.config_error)},
                    {"rates_over_ms", seen.before ? json::value(seen.ms) : json::value(nullptr)},
                    {"requests_rate", rate(lately.requests, 0)},
                    {"failures_rate", rate(lately.failed, 0)},
                    {"outages", outages_json(seen)},
                    {"listeners", std::move(listeners)},
                    {"clusters", std::move(clusters)},
                    {"routes", std::move(routes)}};
  if (!view.converted_groups.empty()) page["pull_via_pop"] = converted_groups_json(view.converted_groups);
  if (view.xds) page["xds"] = xds_dashboard_json(*view.xds);
  return page;
}

json::object topics_json(const RecentViews::Span& seen, const TopicQuery& query) {
  std::vector<Topic> topics = topics_of(seen);
  const std::size_t total = topics.size();
  const auto failing = std::ranges::count_if(topics, is_failing);
  std::erase_if(topics, [&](const Topic& topic) { return !matches(topic, query); });
  sort_topics(topics, query.sort);
  json::array rows;
  for (const Topic& topic : topics | std::views::drop(query.offset) | std::views::take(query.limit))
    rows.push_back(topic_row(topic, seen));
  return {{"total", total},
          {"failing", failing},
          {"matching", topics.size()},
          {"offset", query.offset},
          {"topics", std::move(rows)}};
}

Result<json::object> topic_json(const RecentViews::Span& seen, std::string_view name) {
  const std::vector<Topic> topics = topics_of(seen);
  const auto topic = std::ranges::find(topics, name, &Topic::name);
  if (topic == topics.end())
    return fail(
        Errc::not_found,
        "topic {} is not counted here: no client asked for it until a second ago, or there were too many others before",
        name);
  json::array requests;
  const Rates rate(seen);
  for (std::size_t place = 0; place < seen.now->traffic.size(); ++place) {
    const Traffic::Series& series = seen.now->traffic[place];
    if (topic_of(series) != name) continue;
    Counts lately;
    if (const Traffic::Series* before = seen.series_before(place)) lately.add(series, *before);
    const std::string_view request = wire::name_of_request(series.code);
    requests.push_back(json::object{
        {"request", request.empty() ? "other" : request},
        {"cluster", text_or_null(series.cluster)},
        {"rate", rate(lately.requests, 0)},
        {"failures_rate", rate(lately.failed, 0)},
        {"mean_us", lately.mean_us()},
        {"p99_within_us", lately.p99_within_us()},
        {"active", series.active()},
        {"requests", series.requests},
        {"failures", series.failed},
        {"failures_by_code", failures_json(series.failures)}});
  }
  json::object object = topic_row(*topic, seen);
  object["by_request"] = std::move(requests);
  return object;
}

}  // namespace gantry::proxy
