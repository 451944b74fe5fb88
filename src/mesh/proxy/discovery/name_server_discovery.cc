#include "proxy/discovery/name_server_discovery.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <optional>
#include <utility>

#include "net/clock.h"
#include "proxy/protocol/request_table.h"
#include "rocketmq/gather.h"
#include "rocketmq/wakeup.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace asio = boost::asio;
namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

std::string cache_key(std::int32_t request_code, std::string_view subject) {
  return subject.size() > kTopicBytesMax ? std::string() : fmt::format("{}/{}", request_code, subject);
}

// Empty if the response is not cached.
std::string cache_key(const wire::Command& request) {
  switch (request.code) {
    case code::kGetRouteinfoByTopic: return cache_key(request.code, request.fields.get("topic"));
    case code::kGetTopicsByCluster: return cache_key(request.code, request.fields.get("cluster"));
    case code::kGetBrokerClusterInfo:
    case code::kGetAllTopicListFromNameserver:
    case code::kGetSystemTopicListFromNs: return cache_key(request.code, {});
    default: return {};
  }
}

bool body_names(std::string_view body, std::string_view broker) { return body.contains(fmt::format("\"{}\"", broker)); }

wire::Command cached_response(std::string body) {
  auto response = wire::make_response({}, rc::kSuccess);
  response.body = std::move(body);
  return response;
}

}  // namespace

struct NameServerDiscovery::Lookup {
  explicit Lookup(asio::io_context& io) : finished(io, Deadline::max()) {}
  std::optional<Result<rocketmq::Route>> result;
  std::size_t waiters = 0;
  asio::steady_timer finished;  // Cancelled to wake the waiters.
};

NameServerDiscovery::NameServerDiscovery(std::shared_ptr<rocketmq::Cluster> name_servers,
                                         std::chrono::milliseconds down_after)
    : name_servers_(std::move(name_servers)),
      directory_(std::make_shared<BrokerDirectory>(name_servers_, [this] { on_update_(); }, down_after)) {}

void NameServerDiscovery::inherit(const NameServerDiscovery& previous) {
  directory_->inherit(*previous.directory_);
  responses_ = previous.responses_;
}

void NameServerDiscovery::start(std::function<void()> on_update) {
  on_update_ = std::move(on_update);
  directory_->start();
}

void NameServerDiscovery::stop() {
  directory_->stop();
  name_servers_->stop();
}

DiscoveryState NameServerDiscovery::state() const {
  if (directory_->leads_back() || directory_->is_away()) return DiscoveryState::down;
  if (!directory_->was_asked()) return DiscoveryState::pending;
  return directory_->answered() ? DiscoveryState::live : DiscoveryState::stale;
}

BrokerPresence NameServerDiscovery::presence(std::string_view broker) const {
  if (directory_->is_unnamed(broker)) return BrokerPresence::retained;
  if (brokers().contains(broker)) return BrokerPresence::listed;
  return directory_->claims(broker) ? BrokerPresence::missing : BrokerPresence::unknown;
}

bool NameServerDiscovery::has_cached_route(std::string_view topic, std::string_view broker) const {
  const std::string* cached = responses_.find(cache_key(code::kGetRouteinfoByTopic, topic));
  return cached != nullptr && body_names(*cached, broker);
}

asio::awaitable<Result<wire::Command>> NameServerDiscovery::query(wire::Command request) {
  return query_until(std::move(request), std::chrono::steady_clock::now() + kDiscoveryTimeout);
}

asio::awaitable<Result<wire::Command>> NameServerDiscovery::query_until(wire::Command request, Deadline deadline) {
  if (directory_->leads_back())
    co_return fail(Errc::unavailable, "name server {} is this proxy itself, or asks it: give it the real one",
                   source());
  const std::string key = cache_key(request);
  if (directory_->is_silent()) {
    if (const std::string* cached = responses_.use(key, net::steady_now_ms())) co_return cached_response(*cached);
    if (directory_->is_away()) co_return fail(Errc::unavailable, "name server {} gives no answers", source());
  }

  auto response = co_await name_servers_->ask_name_server(std::move(request), deadline);
  const bool exists = response && response->code == rc::kSuccess;
  const bool is_absent = response && response->code == rc::kTopicNotExist;
  if (const std::string* cached = responses_.use(key, net::steady_now_ms())) {
    if (exists && *cached == response->body) co_return response;
    std::string previous = *cached;
    if (!exists && !is_absent) co_return cached_response(std::move(previous));
    const bool is_incomplete = co_await names_retained_broker(previous);
    if (is_incomplete) co_return cached_response(std::move(previous));
  }
  if (is_absent) responses_.erase(key);
  if (exists && !key.empty()) responses_.insert(key, net::steady_now_ms()) = response->body;
  co_return response;
}

asio::awaitable<void> NameServerDiscovery::refresh_directory() {
  const auto refreshed = std::make_shared<rocketmq::Wakeup>(name_servers_->io());
  directory_->refresh([refreshed] { refreshed->notify(); });
  co_await refreshed->wait(rocketmq::kUntilWoken);
}

asio::awaitable<bool> NameServerDiscovery::names_retained_broker(std::string body) {
  co_await refresh_directory();
  co_return std::ranges::any_of(brokers(), [&](const auto& broker) {
    return directory_->is_unnamed(broker.first) && body_names(body, broker.first);
  });
}

asio::awaitable<Result<rocketmq::Route>> NameServerDiscovery::route(std::string topic, Deadline deadline) {
  constexpr std::chrono::seconds kRouteMaxAge{30};  // As in the Java client.
  const bool is_first = !lookups_.contains(topic);
  if (is_first) {
    const CachedRoute* cached = routes_.find(topic);
    if (cached != nullptr && cached->directory_version == directory_->version() &&
        std::chrono::steady_clock::now() - cached->fetched_at < kRouteMaxAge)
      co_return cached->route;
    lookups_.emplace(topic, std::make_shared<Lookup>(name_servers_->io()));
  }
  const auto lookup = lookups_.at(topic);
  ++lookup->waiters;
  if (is_first) {
    lookup->result = co_await fetch_route(topic, deadline);
    lookup->finished.cancel();
  } else if (lookup->result) {
    co_await asio::post(name_servers_->io(), asio::use_awaitable);  // Earlier callers are about to resume.
  }
  while (!lookup->result) co_await lookup->finished.async_wait(asio::as_tuple(asio::use_awaitable));
  if (--lookup->waiters == 0) lookups_.erase(topic);
  co_return *lookup->result;
}

asio::awaitable<Result<rocketmq::Route>> NameServerDiscovery::fetch_route(std::string topic, Deadline deadline) {
  const auto now = std::chrono::steady_clock::now();
  if (directory_->is_silent()) deadline = now;  // Leaves the caller's time for the other clusters.
  auto request = wire::make_request(code::kGetRouteinfoByTopic);
  request.fields.add("topic", topic);
  const auto response = co_await query_until(std::move(request), deadline);
  if (!response) co_return std::unexpected(response.error());
  if (response->code == rc::kTopicNotExist) {
    if (brokers().empty()) co_await refresh_directory();
    co_return route_of_unlisted_topic(topic);
  }
  if (response->code != rc::kSuccess) co_return std::unexpected(rocketmq::error_of_name_server(*response, source()));
  auto decoded = rocketmq::decode_route(topic, response->body);
  if (decoded) routes_.insert(topic, net::steady_now_ms()) = {*decoded, now, directory_->version()};
  co_return decoded;
}

// Name servers also drop a topic while its only broker restarts.
Result<rocketmq::Route> NameServerDiscovery::route_of_unlisted_topic(const std::string& topic) {
  constexpr std::chrono::minutes kRestartTimeMax{2};
  if (const CachedRoute* cached = routes_.find(topic)) {
    const auto is_unlisted = [&](const auto& broker) { return presence(broker.broker_name) != BrokerPresence::listed; };
    if (std::chrono::steady_clock::now() - cached->fetched_at < kRestartTimeMax &&
        std::ranges::any_of(cached->route.brokers, is_unlisted))
      return cached->route;
    routes_.erase(topic);
  }
  if (std::ranges::all_of(brokers(), [&](const auto& broker) { return directory_->is_unnamed(broker.first); }))
    return fail(Errc::unavailable, "topic {}: no broker is registered with name server {}: is one running?", topic,
                source());
  return fail(Errc::not_found, "topic {} does not exist, or its broker is down (see: gantry doctor)", topic);
}

asio::awaitable<Result<void>> NameServerDiscovery::delete_route(wire::Command request) {
  request.flag = 0;  // Needs responses, even if the client does not.
  // Name servers do not replicate to each other.
  std::vector<asio::awaitable<Result<wire::Command>>> calls;
  for (const std::string& address : name_servers_->name_servers())
    calls.push_back(name_servers_->call_name_server(address, request));
  const auto responses = co_await rocketmq::gather(name_servers_->io(), std::move(calls));
  const std::string topic(request.fields.get("topic"));
  responses_.erase(cache_key(code::kGetRouteinfoByTopic, topic));
  routes_.erase(topic);
  for (const auto& response : responses) {
    if (!response) co_return std::unexpected(response.error());
  }
  co_return Result<void>();
}

Result<std::vector<ClusterPtr>> name_server_clusters(asio::io_context& io, const std::vector<NameServers>& wanted,
                                                     const std::vector<ClusterPtr>& current,
                                                     std::chrono::milliseconds down_after) {
  std::vector<ClusterPtr> clusters;
  for (const NameServers& entry : wanted) {
    const auto found = std::ranges::find(current, entry.cluster, &Cluster::name);
    const auto* previous =
        found == current.end() ? nullptr : dynamic_cast<NameServerDiscovery*>((*found)->discovery.get());
    if (previous != nullptr && previous->source() == entry.addresses) {
      clusters.push_back(*found);
      continue;
    }
    auto name_servers = rocketmq::Cluster::create(io, {.name_servers = entry.addresses});
    if (!name_servers)
      return std::unexpected(in_context(fmt::format("cluster {}", entry.cluster), name_servers.error()));
    auto discovery = std::make_shared<NameServerDiscovery>(std::move(*name_servers), down_after);
    if (previous != nullptr) discovery->inherit(*previous);
    clusters.push_back(std::make_shared<Cluster>(entry.cluster, std::move(discovery)));
  }
  return clusters;
}

}  // namespace gantry::proxy
