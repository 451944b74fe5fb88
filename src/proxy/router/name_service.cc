#include "proxy/router/name_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "proxy/upstream/endpoints.h"
#include "rocketmq/gather.h"
#include "rocketmq/wakeup.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace asio = boost::asio;
namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

constexpr std::size_t kKeyBytesMax = 512;

// What an answer depends on.
std::string key_of(const Upstream& upstream, std::int32_t request, std::string_view about) {
  return fmt::format("{}/{}/{}", upstream.name, request, about);
}
std::string key_of(const Upstream& upstream, const wire::Command& request) {
  const std::string_view about = request.code == code::kGetRouteinfoByTopic  ? request.fields.get("topic")
                                 : request.code == code::kGetTopicsByCluster ? request.fields.get("cluster")
                                                                             : std::string_view();
  return key_of(upstream, request.code, about);
}

// Whether the name servers' answer has this broker.
bool names(const std::string& answer, const std::string& broker) {
  return answer.find('"' + broker + '"') != std::string::npos;
}

rocketmq::Deadline in_time() { return std::chrono::steady_clock::now() + BrokerDirectory::kPatience; }

// What all clusters say together; anything else, as settings that are kept by name, the first one has.
bool is_merged(std::int32_t request) {
  switch (request) {
    case code::kGetRouteinfoByTopic:
    case code::kGetBrokerClusterInfo:
    case code::kGetAllTopicListFromNameserver:
    case code::kGetTopicsByCluster:
    case code::kGetSystemTopicListFromNs: return true;
    default: return false;
  }
}

}  // namespace

routing::Labels labels_of(const remoting::Peer& client) {
  return {{"address", client.endpoint().address().to_string()}};
}

View NameService::view_for(const remoting::Peer* client) const {
  return {
      [this, client](std::string_view broker) { return client == nullptr ? std::string() : address_(*client, broker); },
      [this](std::string_view broker, std::string_view cluster) {
        const Upstream* owner = upstreams_.owner(broker);
        return owner == nullptr || owner->name == cluster;  // null: it is new
      }};
}

std::vector<UpstreamPtr> NameService::clusters_of(const routing::Route* sends, const routing::Route* reads) const {
  auto all = upstreams_.all();
  std::erase_if(all, [&](const UpstreamPtr& upstream) {
    return sends != nullptr && !routing::leads_to(*sends, upstream->name) && reads != nullptr &&
           !routing::leads_to(*reads, upstream->name);
  });
  return all;
}

void NameService::use(routing::RouteTable routes) {
  std::vector<std::string> clusters;
  for (const UpstreamPtr& upstream : upstreams_.all()) clusters.push_back(upstream->name);
  routes_.use(std::move(routes), clusters, steady_now_ms());
}

bool NameService::has_routes() const { return !routes_.none(steady_now_ms()); }

std::shared_ptr<const routing::Route> NameService::route_of(const routing::Request& request) const {
  return routes_.find(request, steady_now_ms(),
                      [&](const routing::Route& route) { return takes_some(route, request.topic); });
}

std::shared_ptr<const routing::Route> NameService::reads_of(std::string_view topic,
                                                            const remoting::Request& request) const {
  return route_of({topic, routing::kReads, request.command.fields, labels_of(*request.from)});
}

std::shared_ptr<const routing::Route> NameService::sends_of(std::string_view topic,
                                                            const remoting::Request& request) const {
  return route_of({topic, routing::kSends, request.command.fields, labels_of(*request.from)});
}

bool NameService::any_told_of(std::string_view topic, const ToldOf& is_meant) const {
  return std::ranges::any_of(upstreams_.all(), [&](const UpstreamPtr& upstream) {
    const auto answer = known_.find(key_of(*upstream, code::kGetRouteinfoByTopic, topic));
    return answer != known_.end() && std::ranges::any_of(upstream->brokers.brokers(), [&](const auto& broker) {
             return is_meant(*upstream, broker) && names(answer->second, broker.first);
           });
  });
}

bool NameService::takes_some(const routing::Route& route, std::string_view topic) const {
  return any_told_of(topic, [&](const Upstream& upstream, const auto& broker) {
    const auto* destination = routing::destination_of(route, upstream.name, upstream.labels_of(broker.first));
    return destination != nullptr && destination->weight > 0 && upstreams_.master(broker.first) != nullptr;
  });
}

bool NameService::has_other_broker(std::string_view topic, std::string_view address, const Takes& takes) const {
  return any_told_of(topic, [&](const Upstream&, const auto& broker) {
    const std::string* its = BrokerDirectory::address_of(broker.second, false);
    return its != nullptr && *its != address && takes(*its);
  });
}

bool NameService::is_misdirected(const routing::Route& route, std::string_view topic, const remoting::Request& request,
                                 std::string_view broker) const {
  const Upstream* owner = upstreams_.owner(broker);
  if (owner == nullptr || !owner->brokers.brokers().contains(broker)) return false;  // what it is of is not known now
  if (routing::destination_of(route, owner->name, owner->labels_of(broker)) != nullptr) return false;
  const routing::Labels source = labels_of(*request.from);
  return !routing::depends_on_headers(*routes_.table(), {topic, routing::kSends, request.command.fields, source});
}

asio::awaitable<Result<std::vector<routing::Queues>>> NameService::queues_of_topic(std::string topic,
                                                                                   const routing::Route* route) {
  auto request = wire::make_request(code::kGetRouteinfoByTopic);
  request.fields.add("topic", topic);
  auto asked = co_await ask(clusters_of(route, route), std::move(request));
  if (!asked) co_return std::unexpected(asked.error());
  co_return queues_of(asked->answers, view_for(nullptr));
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

asio::awaitable<Result<NameService::Asked>> NameService::ask(std::vector<UpstreamPtr> whom, wire::Command request) {
  std::vector<std::optional<std::string>> said(whom.size());  // by those who are not asked
  std::vector<asio::awaitable<Result<wire::Command>>> questions;
  // One that is away does not keep clients from what others have. Unless it is all that there is: not known is not "does not exist".
  std::optional<Error> away;
  std::erase_if(whom, [&](const UpstreamPtr& upstream) {
    if (upstream->brokers.leads_back()) {
      away =
          Error{Errc::unavailable, fmt::format("name server {} is this proxy itself, or asks it: give it the real one",
                                               upstream->cluster->config().name_servers)};
    } else if (upstream->brokers.is_away() && !known_.contains(key_of(*upstream, request))) {
      away = Error{Errc::unavailable, fmt::format("cluster {}: name server {} gives no answers", upstream->name,
                                                  upstream->cluster->config().name_servers)};
    } else {
      return false;
    }
    return true;
  });
  for (std::size_t i = 0; i < whom.size(); ++i) {
    // who is silent is not waited for when it is known what it said
    if (whom[i]->brokers.is_silent()) {
      if (const auto known = known_.find(key_of(*whom[i], request)); known != known_.end()) said[i] = known->second;
    }
    if (!said[i]) questions.push_back(whom[i]->cluster->ask_name_server(request, in_time()));
  }
  std::vector<Result<wire::Command>> answers;
  if (!questions.empty()) answers = co_await rocketmq::gather(whom.front()->cluster->io(), std::move(questions));
  auto next = answers.begin();
  Asked asked;
  for (std::size_t i = 0; i < whom.size(); ++i) {
    if (said[i]) {
      asked.answers.push_back({whom[i]->name, std::move(*said[i])});
      continue;
    }
    const std::string key = key_of(*whom[i], request);
    Result<wire::Command>& answer = *next++;
    const bool exists = answer && answer->code == rc::kSuccess;
    const auto known = known_.find(key);
    std::optional<std::string> before = known == known_.end() ? std::nullopt : std::optional(known->second);
    if (answer && (exists || answer->code == rc::kTopicNotExist)) {
      const std::string& now = exists ? answer->body : std::string();
      if (before && *before != now && !co_await have_forgotten(whom[i], *before)) before.reset();
      if (!before && !exists) known_.erase(key);
      if (!before && exists) remember(key, now);
    }
    if (before) {
      asked.answers.push_back({whom[i]->name, std::move(*before)});
    } else if (exists) {
      asked.answers.push_back({whom[i]->name, std::move(answer->body)});
    } else if (answer) {
      asked.last = std::move(*answer);
    } else {
      co_return std::unexpected(in_context(fmt::format("cluster {}", whom[i]->name), answer.error()));
    }
  }
  if (asked.answers.empty() && away) co_return std::unexpected(std::move(*away));
  co_return asked;
}

void NameService::remember(const std::string& key, const std::string& answer) {
  if (key.size() > kKeyBytesMax) return;
  if (known_.size() >= kKnownMax && !known_.contains(key)) known_.erase(known_.begin());
  known_[key] = answer;
}

asio::awaitable<bool> NameService::have_forgotten(UpstreamPtr upstream, std::string before) {
  const auto asked = std::make_shared<rocketmq::Wakeup>(upstream->cluster->io());
  upstream->brokers.refresh([asked] { asked->notify(); });
  co_await asked->wait(rocketmq::kUntilWoken);
  co_return std::ranges::any_of(upstream->brokers.brokers(), [&](const auto& broker) {
    return upstream->brokers.is_unnamed(broker.first) && names(before, broker.first);
  });
}

asio::awaitable<void> NameService::answer(remoting::Request request) {
  const std::int32_t kind = request.command.code;
  if (!is_merged(kind)) {
    const UpstreamPtr first = upstreams_.all().front();
    auto answer = co_await first->cluster->ask_name_server(std::move(request.command), in_time());
    if (!answer) co_return request.reply.fail(answer.error());
    co_return request.reply.send(std::move(*answer));
  }
  if (std::ranges::any_of(upstreams_.all(), [&](const auto& one) { return one->brokers.comes_back(request.command); }))
    co_return request.reply.send(rc::kSystemError, "this proxy is its own name server: give it the real one");
  const std::string topic(request.command.fields.get("topic"));
  const bool is_routed = kind == code::kGetRouteinfoByTopic && has_routes();
  const auto sends = is_routed ? sends_of(topic, request) : nullptr;
  const auto reads = is_routed ? reads_of(topic, request) : nullptr;
  const auto whom = clusters_of(sends.get(), reads.get());
  auto asked = co_await ask(whom, std::move(request.command));
  if (!asked) co_return request.reply.fail(asked.error());
  if (asked->answers.empty()) {
    if (whom.empty())
      co_return request.reply.send(rc::kTopicNotExist, fmt::format("no cluster is configured for topic {}", topic));
    co_return request.reply.send(std::move(asked->last));
  }
  const View view = view_for(request.from.get());
  auto body = kind == code::kGetRouteinfoByTopic    ? merge_routes(asked->answers, view, sends.get(), reads.get())
              : kind == code::kGetBrokerClusterInfo ? merge_cluster_infos(asked->answers, view)
              : asked->answers.size() > 1           ? merge_lists(asked->answers)
                                                    : std::move(asked->answers.front().body);
  if (!body) co_return request.reply.fail(in_context("the name servers' answer", body.error()));
  wire::Command answer = request.reply.response(rc::kSuccess);
  answer.body = std::move(*body);
  request.reply.send(std::move(answer));
}

// all: the queues of the topic, wherever.
std::string NameService::why_none(const std::string& topic, const routing::Destination& destination,
                                  const std::vector<routing::Queues>& all) const {
  const auto found = std::ranges::find(upstreams_.all(), destination.cluster, &Upstream::name);
  if (found == upstreams_.all().end()) return "it is no cluster any more";
  const Upstream& upstream = **found;
  const auto& name_servers = upstream.cluster->config().name_servers;
  if (upstream.brokers.is_silent()) return fmt::format("name server {} gives no answers", name_servers);
  std::string others;
  bool any = false, hidden = false;
  for (const auto& [name, broker] : upstream.brokers.brokers()) {
    others += (others.empty() ? "" : ", ") + name;
    any |= routing::is_of(destination, destination.cluster, upstream.labels_of(name));
    hidden |= upstreams_.owner(name) != &upstream;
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
  return fmt::format("the topic does not exist there: gantry topic create {} -n {}", topic, name_servers);
}

asio::awaitable<Result<Explanation>> NameService::explain(std::string topic, std::int32_t code, wire::Fields headers,
                                                          routing::Labels source) {
  Explanation explanation;
  const routing::Request as_if{topic, code, headers, source};
  const auto newest = routes_.table();
  const routing::Route* next = routing::find_route(*newest, as_if);
  for (const routing::Route& route : *newest) {
    if (&route == next) break;
    explanation.skipped.push_back({route.name, std::string(routing::difference(route.match, as_if))});
  }
  const auto found = route_of(as_if);
  if (code == routing::kSends && found.get() != next) {
    const std::chrono::milliseconds left(routes_.left_ms(as_if, steady_now_ms()));
    explanation.changes_in = std::chrono::ceil<std::chrono::seconds>(left);
  }
  routing::Route route;  // without one: all clusters, as they are
  if (found != nullptr) {
    route = *found;
    explanation.route = route.name;
  } else {
    for (const UpstreamPtr& upstream : upstreams_.all()) route.destinations.push_back({upstream->name, 1, {}});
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
