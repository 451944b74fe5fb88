#include "messaging_server/metadata.h"

#include <utility>

#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/send.h"

namespace gantry::messaging_server {
namespace {

using messaging::TopicRoute;
using wire::SubscriptionGroupConfig;

constexpr std::size_t kCacheEntriesMax = 1'024;  // Beyond it, the cache is emptied.
constexpr std::chrono::seconds kLifetime{10};
constexpr std::chrono::seconds kShortLifetime{1};  // Of a topic that does not exist yet, and after a failure.

wire::Command request_about(std::int32_t code, std::string_view field, std::string_view name) {
  wire::Command request = wire::make_request(code);
  request.fields.add(field, name);
  return request;
}

wire::Command topic_config_request(std::string_view topic) {
  wire::Command request = request_about(wire::request_code::kGetTopicConfig, "topic", topic);
  request.fields.add("lo", "true");
  return request;
}

template <class Body>
Outcome<Body> body_of(const wire::Command& response) {
  if (response.code != wire::response_code::kSuccess) return std::unexpected(messaging::failure_of(response));
  auto body = wire::decode_body<Body>(response.body);
  if (!body) return reject(v2::INTERNAL_SERVER_ERROR, "{}", body.error().message);
  return std::move(*body);
}

// Apache's brokers say it with SYSTEM_ERROR.
bool says_unknown_group(const wire::Command& response) {
  return response.code == wire::response_code::kSubscriptionGroupNotExist || response.remark.starts_with("No group");
}

// It begins with the words of Apache's name server, which applications match.
std::unexpected<Failure> unknown_topic(std::string_view topic, std::string_view reason) {
  return reject(v2::TOPIC_NOT_FOUND, "No topic route info in name server for the topic: {}. It does not exist, and {}",
                topic, reason);
}

}  // namespace

template <class T, class Load>
void Metadata::look_up(Cache<T>& cache, const std::string& name, Freshness freshness, Callback<T> done, Load load) {
  if (cache.size() >= kCacheEntriesMax && !cache.contains(name))
    std::erase_if(cache, [](const auto& entry) { return !entry.second.is_loading; });
  Entry<T>& entry = cache[name];
  const bool is_expired = Clock::now() >= entry.expires_at;
  const auto value = is_expired && freshness == Freshness::current ? nullptr : entry.value;
  if (!value && done) entry.waiters.push_back(std::exchange(done, nullptr));
  if ((!value || is_expired) && !std::exchange(entry.is_loading, true)) load();
  if (done) done(value);
}

template <class T>
void Metadata::store(Cache<T>& cache, const std::string& name, Outcome<T> loaded, Clock::duration lifetime) {
  Entry<T>& entry = cache[name];
  entry.is_loading = false;
  entry.expires_at = Clock::now() + (loaded ? lifetime : kShortLifetime);
  if (loaded) {
    entry.value = std::make_shared<const T>(std::move(*loaded));
  } else if (loaded.error().code == v2::TOPIC_NOT_FOUND) {
    entry.value = nullptr;
  }
  Outcome<std::shared_ptr<const T>> result = entry.value;
  if (!entry.value) result = std::unexpected(loaded.error());
  for (Callback<T>& waiter : std::exchange(entry.waiters, {})) waiter(result);
}

void Metadata::route(const std::string& topic, Freshness freshness, Callback<TopicRoute> done) {
  look_up(routes_, topic, freshness, std::move(done), [&] { load_route(topic); });
}

std::shared_ptr<const TopicRoute> Metadata::peek_route(const std::string& topic) {
  if (const auto found = routes_.find(topic); found == routes_.end() || Clock::now() >= found->second.expires_at)
    route(topic, Freshness::cached, nullptr);
  return routes_[topic].value;
}

void Metadata::expire_route(const std::string& topic) {
  if (const auto found = routes_.find(topic); found != routes_.end()) found->second.expires_at = {};
}

void Metadata::abandon() {
  for (auto& [name, entry] : routes_) entry.waiters.clear();
  for (auto& [name, entry] : groups_) entry.waiters.clear();
}

void Metadata::load_route(const std::string& topic) {
  peer_->call(request_about(wire::request_code::kGetRouteinfoByTopic, "topic", topic),
              [self = shared_from_this(), topic](wire::Command&& response) {
                if (response.code == wire::response_code::kTopicNotExist) return self->load_new_route(topic);
                const auto data = body_of<wire::TopicRouteData>(response);
                if (!data) return store<TopicRoute>(self->routes_, topic, std::unexpected(data.error()), kLifetime);
                TopicRoute route = messaging::route_of(*data);
                if (!route.brokers.empty()) return self->load_topic_type(topic, std::move(route));
                store<TopicRoute>(self->routes_, topic,
                                  reject(v2::INTERNAL_SERVER_ERROR, "no broker of topic {} has a master", topic),
                                  kLifetime);
              });
}

void Metadata::load_new_route(const std::string& topic) {
  if (peer_->context().config.is_strict)
    return store<TopicRoute>(routes_, topic, unknown_topic(topic, "--grpc-strict creates none"), kShortLifetime);
  peer_->call(request_about(wire::request_code::kGetRouteinfoByTopic, "topic", wire::kAutoCreateTopic),
              [self = shared_from_this(), topic](wire::Command&& response) {
                Outcome<TopicRoute> route = unknown_topic(topic, "no broker creates topics automatically");
                if (const auto model = body_of<wire::TopicRouteData>(response)) {
                  if (auto found = messaging::route_of_new_topic(topic, *model)) {
                    route = std::move(*found);
                    route->is_embedded = self->peer_->context().config.infers_lite();
                  }
                  if (const auto former = self->routes_[topic].value; former && former->exists)
                    return self->replace_if_deleted(topic, *former, *model, std::move(route));
                } else if (model.error().code != v2::TOPIC_NOT_FOUND) {
                  route = std::unexpected(model.error());
                }
                store(self->routes_, topic, std::move(route), kShortLifetime);
              });
}

// The name servers alone cannot tell: a broker may have returned between the two lookups, or to only one of them.
void Metadata::replace_if_deleted(const std::string& topic, const TopicRoute& former, const wire::TopicRouteData& model,
                                  Outcome<TopicRoute> route) {
  auto finish = [self = shared_from_this(), topic, route = std::move(route)](bool is_deleted) mutable {
    // store() keeps the former route after this failure.
    if (!is_deleted) route = reject(v2::INTERNAL_SERVER_ERROR, "a broker of topic {} is unavailable", topic);
    store(self->routes_, topic, std::move(route), kShortLifetime);
  };
  if (!messaging::may_be_deleted(former, model)) return finish(false);
  ask_brokers(former, topic_config_request(topic), [finish = std::move(finish)](wire::Command&& response) mutable {
    finish(response.code == wire::response_code::kTopicNotExist);
  });
}

// A topic whose type cannot be read is taken to have none, as for remoting clients.
void Metadata::load_topic_type(const std::string& topic, TopicRoute route) {
  const auto shared = std::make_shared<TopicRoute>(std::move(route));
  ask_brokers(*shared, topic_config_request(topic),
              [self = shared_from_this(), topic, shared](wire::Command&& response) {
                const Config& settings = self->peer_->context().config;
                const bool needs_type =
                    settings.is_strict && !queueing::is_retry_topic(topic) && !queueing::is_dead_letter_topic(topic);
                if (const auto config = body_of<wire::TopicConfig>(response))
                  shared->type = messaging::declared_type_of(*config, needs_type);
                shared->is_embedded = settings.infers_lite();
                store<TopicRoute>(self->routes_, topic, std::move(*shared), kLifetime);
              });
}

void Metadata::group(const std::string& name, const std::string& topic, Callback<SubscriptionGroupConfig> done) {
  look_up(groups_, name, Freshness::cached, std::move(done), [&] {
    route(topic, Freshness::cached,
          [self = shared_from_this(), name](const Route& found) { self->load_group(name, found); });
  });
}

// There are no defaults for a group that cannot be read: a FIFO group would silently lose its order.
void Metadata::load_group(const std::string& name, const Route& route) {
  if (!route) return store<SubscriptionGroupConfig>(groups_, name, std::unexpected(route.error()), kLifetime);
  ask_brokers(**route, request_about(wire::request_code::kGetSubscriptiongroupConfig, "group", name),
              [self = shared_from_this(), name](wire::Command&& response) {
                auto config = says_unknown_group(response) ? Outcome<SubscriptionGroupConfig>()
                                                           : body_of<SubscriptionGroupConfig>(response);
                if (!config) {
                  const bool is_denied = config.error().code == v2::FORBIDDEN;
                  config.error().message = fmt::format(
                      "cannot read the settings of group {}: {}{}", name, config.error().message,
                      is_denied ? "; grant the user Get on the group, or give the proxy --grpc-metadata-user" : "");
                }
                store(self->groups_, name, std::move(config), kLifetime);
              });
}

void Metadata::ask_brokers(const TopicRoute& route, const wire::Command& request, ClientPeer::Done done) {
  struct Poll {
    std::size_t remaining;
    ClientPeer::Done done;
    wire::Command best;
  };
  const auto poll = std::make_shared<Poll>(route.brokers.size(), std::move(done), wire::Command{});
  for (const messaging::BrokerQueues& broker : route.brokers) {
    wire::Command addressed = request;
    addressed.fields.add("bname", broker.name);
    peer_->call(std::move(addressed), [poll](wire::Command&& response) {
      if (!poll->done) return;
      const bool is_success = response.code == wire::response_code::kSuccess;
      if (is_success || !says_unknown_group(poll->best)) poll->best = std::move(response);
      if (is_success || --poll->remaining == 0) std::exchange(poll->done, nullptr)(std::move(poll->best));
    });
  }
}

}  // namespace gantry::messaging_server
