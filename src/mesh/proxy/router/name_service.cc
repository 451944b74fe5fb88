#include "proxy/router/name_service.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/shell_word.h"
#include "net/clock.h"
#include "proxy/discovery/broker_directory.h"
#include "proxy/protocol/client_version.h"
#include "proxy/protocol/responses.h"
#include "proxy/upstream/upstream_session.h"
#include "rocketmq/gather.h"
#include "rocketmq/name_server_merge.h"
#include "rocketmq/proxy_mark.h"
#include "rocketmq/wakeup.h"
#include "wire/body.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace asio = boost::asio;
namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

// Clients that can get different routes for a topic must not share its layout.
std::string fifo_layout_key(const std::string& topic, const routing::Route* sends, const ActiveRequest& request) {
  std::string key = topic;
  if (sends != nullptr) {
    for (const routing::NamedMatch& label : sends->match.source)
      key += fmt::format(" {} {}", label.name, routing::describe(label));
  }
  if (request.barred_brokers) key += fmt::format(" without {}", fmt::join(*request.barred_brokers, " "));
  return key;
}

}  // namespace

asio::awaitable<std::string> NameService::keep_fifo_queues(std::string key, std::string body) {
  auto route = wire::decode_body<wire::TopicRouteData>(body);
  if (!route || !route->order_topic_conf.value_or("").empty()) co_return body;
  const std::vector<std::string> lost = fifo_layouts_.lost_brokers(key, *route);
  const auto is_restarting = [this](const std::string& broker) { return clusters_.is_restarting(broker); };
  if (!lost.empty() && std::ranges::none_of(lost, is_restarting)) {  // The route can be newer than the broker list.
    const auto refreshed = std::make_shared<rocketmq::Wakeup>(io_);
    co_await refreshed->wait(BrokerDirectory::kNotBefore);
    clusters_.refresh([refreshed] { refreshed->notify(); });
    co_await refreshed->wait(kDiscoveryTimeout);
  }
  if (std::ranges::none_of(lost, is_restarting)) {
    fifo_layouts_.remember(key, *route, net::steady_now_ms());
    co_return body;
  }
  route->order_topic_conf = fifo_layouts_.order_configuration(key, net::steady_now_ms());
  co_return wire::encode_body(*route);
}

View NameService::view_for(const remoting::Peer* client, bool is_cpp_client) const {
  return {[this, client, is_cpp_client](std::string_view broker) {
            return client == nullptr ? std::string() : address_(*client, is_cpp_client, broker);
          },
          [this](std::string_view broker, std::string_view cluster) {
            const Cluster* owner = clusters_.owner(broker);
            return owner == nullptr || owner->name == cluster;  // null: it is new
          }};
}

std::vector<ClusterPtr> NameService::clusters_of(const routing::Route* sends, const routing::Route* reads) const {
  auto all = clusters_.all();
  std::erase_if(all, [&](const ClusterPtr& cluster) {
    return sends != nullptr && !routing::leads_to(*sends, cluster->name) && reads != nullptr &&
           !routing::leads_to(*reads, cluster->name);
  });
  return all;
}

asio::awaitable<Result<std::vector<routing::Queues>>> NameService::queues_of_topic(std::string topic,
                                                                                   const routing::Route* route) {
  auto request = wire::make_request(code::kGetRouteinfoByTopic);
  request.fields.add("topic", topic);
  auto asked = co_await ask(clusters_of(route, route), std::move(request));
  if (!asked) co_return std::unexpected(asked.error());
  co_return queues_of(asked->answers, view_for(nullptr, false));
}

asio::awaitable<Result<NameService::Writable>> NameService::writable_of(std::string topic,
                                                                        std::shared_ptr<const routing::Route> route) {
  auto queues = co_await queues_of_topic(std::move(topic), route.get());
  if (!queues) co_return std::unexpected(queues.error());
  std::erase_if(*queues, [&](const routing::Queues& one) {
    return routing::destination_of(*route, one.cluster, one.broker) == nullptr;
  });
  const bool exists = !queues->empty();
  std::erase_if(*queues, [&](const routing::Queues& one) {
    return one.writable == 0 || routing::destination_of(*route, one.cluster, one.broker)->weight == 0;
  });
  co_return Writable{exists, std::move(*queues)};
}

asio::awaitable<Result<NameService::Asked>> NameService::ask(std::vector<ClusterPtr> whom, wire::Command request) {
  std::vector<asio::awaitable<Result<wire::Command>>> queries;
  queries.reserve(whom.size());
  for (const ClusterPtr& cluster : whom) queries.push_back(cluster->discovery->query(request));
  std::vector<Result<wire::Command>> responses;
  if (!queries.empty()) responses = co_await rocketmq::gather(io_, std::move(queries));
  Asked asked;
  std::optional<Error> error;
  for (std::size_t i = 0; i < whom.size(); ++i) {
    Result<wire::Command>& response = responses[i];
    if (!response) {
      error = in_context(fmt::format("cluster {}", whom[i]->name), response.error());
      if (whom[i]->discovery->state() != DiscoveryState::down) co_return std::unexpected(std::move(*error));
    } else if (response->code == rc::kSuccess) {
      asked.answers.push_back({whom[i]->name, std::move(response->body)});
    } else {
      asked.last = std::move(*response);
    }
  }
  // A cluster that is down may have the topic, so "does not exist" would be a guess.
  if (asked.answers.empty() && error) co_return std::unexpected(std::move(*error));
  co_return asked;
}

asio::awaitable<void> NameService::answer(ActiveRequest request) {
  const auto busy = request.session->keep_busy();
  if (clusters_.all().empty()) co_return request.reply.send(rc::kServiceNotAvailable, "this proxy is stopping");
  const std::int32_t kind = request.command.code;
  if (!rocketmq::is_mergeable(kind)) {  // The first cluster serves the rest, such as key-value settings.
    const ClusterPtr first = clusters_.all().front();
    auto answer = co_await first->discovery->query(std::move(request.command));
    if (!answer) co_return request.reply.fail(answer.error());
    co_return request.reply.send(std::move(*answer));
  }
  if (std::ranges::any_of(clusters_.all(),
                          [&](const auto& one) { return one->discovery->detect_loop(request.command); }))
    co_return request.reply.send(rc::kSystemError, "this proxy is its own name server: give it the real one");
  const std::string topic(request.command.fields.get("topic"));
  const bool is_routed = kind == code::kGetRouteinfoByTopic;
  const auto sends = is_routed ? rules_.find(routing::kSends, topic, request) : nullptr;
  const auto reads = is_routed ? rules_.find(routing::kReads, topic, request) : nullptr;
  const auto whom = clusters_of(sends.get(), reads.get());
  const bool is_cpp_client = is_cpp(request.command);
  auto asked = co_await ask(whom, std::move(request.command));
  if (!asked) co_return request.reply.fail(asked.error());
  if (asked->answers.empty()) {
    if (is_routed && !request.is_internal && (whom.empty() || asked->last.code == rc::kTopicNotExist))
      missing_topics_.not_found(topic, request.from->address(), net::steady_now_ms());
    if (whom.empty())
      co_return request.reply.send(rc::kTopicNotExist, fmt::format("no cluster is configured for topic {}", topic));
    co_return request.reply.send(std::move(asked->last));
  }
  if (is_routed) missing_topics_.found(topic);
  View view = view_for(request.from.get(), is_cpp_client);
  if (holds_sends_) {
    view.awaits_master = [this](std::string_view name) { return clusters_.had_master_within(name, kMasterAwaitedFor); };
  }
  if (is_routed && request.barred_brokers) {
    view.is_reached = [&request, is_reached = view.is_reached](std::string_view broker, std::string_view cluster) {
      return is_reached(broker, cluster) && !request.is_barred_from(broker);
    };
    if (const auto queues = queues_of(asked->answers, view); queues && queues->empty())
      co_return request.reply.fail(barred_from(*request.barred_brokers->begin()));
  }
  auto body = kind == code::kGetRouteinfoByTopic        ? merge_routes(asked->answers, view, sends.get(), reads.get())
              : kind == code::kGetBrokerClusterInfo     ? merge_cluster_infos(asked->answers, view)
              : kind == code::kGetSystemTopicListFromNs ? merge_system_topics(asked->answers, view)
              : asked->answers.size() > 1               ? merge_lists(asked->answers)
                                                        : std::move(asked->answers.front().body);
  if (!body) co_return request.reply.fail(in_context("the name servers' answer", body.error()));
  if (is_routed && request.session->is_gateway()) {
    std::string key = fifo_layout_key(topic, sends.get(), request);
    *body = co_await keep_fifo_queues(std::move(key), std::move(*body));
  }
  auto response = request.reply.response(rc::kSuccess);
  response.fields.add(rocketmq::kProxyMarkField, "true");
  response.body = std::move(*body);
  request.reply.send(std::move(response));
}

// all: the queues of the topic, wherever.
std::string NameService::why_none(const std::string& topic, const routing::Destination& destination,
                                  const std::vector<routing::Queues>& all) const {
  if (clusters_.on_demand() != nullptr) return "the control plane lists no queues for the topic there";
  const auto found = std::ranges::find(clusters_.all(), destination.cluster, &Cluster::name);
  if (found == clusters_.all().end()) return "it is no cluster any more";
  const Cluster& cluster = **found;
  const auto& name_servers = cluster.discovery->source();
  const DiscoveryState state = cluster.discovery->state();
  if (state == DiscoveryState::stale || state == DiscoveryState::down)
    return fmt::format("name server {} gives no answers", name_servers);
  std::string others;
  bool any = false, hidden = false;
  for (const auto& [name, broker] : cluster.discovery->brokers()) {
    others += (others.empty() ? "" : ", ") + name;
    any |= routing::is_of(destination, destination.cluster, cluster.labels_of(name));
    hidden |= clusters_.owner(name) != &cluster;
  }
  if (!any && !others.empty()) {
    std::string labels;
    for (const auto& [name, value] : destination.subset)
      labels += fmt::format("{}{}={}", labels.empty() ? "" : ", ", name, value);
    return fmt::format("no broker of {} is {}: there are {}", destination.cluster, labels, others);
  }
  if (std::ranges::find(all, destination.cluster, &routing::Queues::cluster) != all.end())
    return "the topic has no queues on these brokers";
  if (hidden) return "the topic does not exist there, or another cluster's broker of the same name hides it";
  return fmt::format(
      "no running broker there has the topic: start its broker if that is down, or else run gantry topic create {} -n "
      "{}",
      as_shell_word(topic), as_shell_word(name_servers));
}

asio::awaitable<Result<Explanation>> NameService::explain(std::string topic, std::int32_t code, wire::Fields headers,
                                                          routing::Labels source) {
  if (clusters_.on_demand() != nullptr) (void)co_await queues_of_topic(topic, nullptr);  // Loads its rules.
  Explanation explanation;
  const routing::Request as_if{topic, code, headers, source};
  const auto newest = rules_.configured().table();
  const routing::Route* next = routing::find_route(*newest, as_if);
  for (const routing::Route& route : *newest) {
    if (&route == next) break;
    explanation.skipped.push_back({route.name, std::string(routing::difference(route.match, as_if))});
  }
  const auto found = rules_.find(as_if);
  if (code == routing::kSends && found.get() != next) {
    const std::chrono::milliseconds left(rules_.configured().left_ms(as_if, net::steady_now_ms()));
    explanation.changes_in = std::chrono::ceil<std::chrono::seconds>(left);
  }
  routing::Route route;  // without one: all clusters, as they are
  if (found != nullptr) {
    route = *found;
    explanation.route = route.name;
  } else {
    for (const ClusterPtr& cluster : clusters_.all()) route.destinations.push_back({cluster->name, 1, {}});
  }
  auto queues = co_await queues_of_topic(topic, &route);
  if (!queues) co_return std::unexpected(queues.error());
  const auto announced = routing::announce(*queues, explanation.route.empty() ? nullptr : &route, &route);
  for (const routing::Destination& destination : route.destinations) {
    auto& share = explanation.shares.emplace_back(
        destination.cluster, destination.subset, destination.weight,
        code == routing::kSends ? routing::share_of(announced, route, destination) : -1);
    for (const routing::Queues& one : announced) {
      if (routing::destination_of(route, one.cluster, one.broker) == &destination)
        share.brokers.push_back(one.broker.find("broker")->second);
    }
    if (share.brokers.empty()) share.why_none = why_none(topic, destination, *queues);
  }
  co_return explanation;
}

}  // namespace gantry::proxy
