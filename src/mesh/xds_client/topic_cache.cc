#include "xds_client/topic_cache.h"

#include <algorithm>
#include <tuple>

#include "xds/codec.h"

namespace gantry::xds_client {

namespace {

constexpr std::int64_t kResubscribeIntervalMs = 15'000;

// Topic names come from clients. "*" would subscribe to every topic, and invalid UTF-8 would end the stream.
bool can_subscribe_to(std::string_view name) {
  return !name.empty() && name.size() <= xds::kNameBytesMax &&
         std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~' && c != '*'; });
}

}  // namespace

// Follows the references between resources, and subscribes to each resource on the way.
class TopicCache::Resolver {
 public:
  explicit Resolver(AdsSession& session) : session_(session) {}

  // Pointers are null for resources that are not available.
  ResolvedRoute resolve(const xds::Route& route) {
    const auto* cluster = get<xds::Cluster>(xds::Type::cluster, route.cluster);
    if (cluster == nullptr) return {&route, nullptr, nullptr};
    if (cluster->load_assignment) return {&route, cluster, &*cluster->load_assignment};
    return {&route, cluster, get<xds::LoadAssignment>(xds::Type::endpoints, cluster->eds_name)};
  }

  template <class T>
  const T* get(xds::Type type, const std::string& name) {
    const Resource& resource = session_.subscribe(type, name);
    if (type != xds::Type::route) dependencies.emplace_back(type, name);
    if (!resource.error.empty()) {
      problem = "rejected " + resource.error;
      is_rejected |= !resource.has_value();
    } else if (!resource.has_value() && problem.empty()) {
      problem =
          fmt::format("{} {} {}", xds::to_string(type), name, resource.removed ? "does not exist" : "has not arrived");
    }
    is_complete &= resource.has_value();
    return std::get_if<T>(&resource.value);
  }

  std::vector<ResourceKey> dependencies;
  std::string problem;
  bool is_complete = true;
  bool is_rejected = false;  // a resource is invalid and has no earlier version

 private:
  AdsSession& session_;
};

std::string_view to_string(TopicState state) {
  switch (state) {
    case TopicState::loading: return "loading";
    case TopicState::ready: return "ready";
    case TopicState::missing: return "missing";
    case TopicState::unavailable: return "unavailable";
  }
  return {};
}

TopicCache::TopicCache(AdsSession& session, CacheLimits limits) : session_(session), limits_(limits) {
  resolve_broker_list();
}

const Topic* TopicCache::find(std::string_view name) const {
  const auto entry = topics_.find(name);
  return entry == topics_.end() ? nullptr : &entry->second;
}

const Topic* TopicCache::use(std::string_view name) {
  const auto entry = topics_.find(name);
  if (entry == topics_.end()) return nullptr;
  entry->second.used = true;
  return &entry->second;
}

bool TopicCache::can_recheck(const Topic& topic) const {
  return topic.state == TopicState::missing && can_refetch() && session_.protocol() == Protocol::delta &&
         session_.server_reports_missing();
}

Result<const Topic*> TopicCache::fetch(const std::string& name, std::int64_t now_ms) {
  if (!can_subscribe_to(name)) return fail(Errc::not_found, "the topic name is invalid");
  if (!topics_.contains(name) && topics_.size() >= limits_.topics_max && !evict_one()) {
    return fail(Errc::resource_exhausted, "this proxy already holds the routes of {} topics; raise --xds-topics-max",
                topics_.size());
  }
  const auto [entry, is_new] = topics_.try_emplace(name);
  Topic& topic = entry->second;
  topic.last_used_ms = now_ms;
  if (is_new) {
    topic.subscribed_ms = now_ms;
    set_deadline(name, topic, now_ms + limits_.fetch_timeout_ms);
    resolve(name, topic, now_ms);
  } else if (!topic.deadline_ms && can_recheck(topic)) {
    set_deadline(name, topic, now_ms + limits_.recheck_timeout_ms);
    session_.request_again(xds::Type::route, name);
  }
  return &topic;
}

std::vector<std::string> TopicCache::apply(const Update& update, std::int64_t now_ms) {
  std::set<std::string> affected;
  for (const std::string& name : update.names) {
    const ResourceKey key{update.type, name};
    if (update.type == xds::Type::route) affected.insert(name);
    if (std::ranges::count(broker_list_dependencies_, key) > 0) resolve_broker_list();
    if (const auto entry = dependents_.find(key); entry != dependents_.end())
      affected.insert(entry->second.begin(), entry->second.end());
  }
  std::vector<std::string> fetched;
  for (const std::string& name : affected) {
    Topic& topic = topics_.at(name);
    if (!resolve(name, topic, now_ms) || !topic.deadline_ms) continue;
    set_deadline(name, topic, std::nullopt);
    fetched.push_back(name);
  }
  // A broker that has left must not look like one that is up and excluded from its topics, whose sends are moved.
  if (listed_brokers_ && brokers_.size() > listed_brokers_->size() && std::exchange(may_have_unused_brokers_, false))
    prune_brokers();
  return fetched;
}

// Returns false while the topic waits for a resource.
bool TopicCache::resolve(const std::string& name, Topic& topic, std::int64_t now_ms) {
  Resolver resolver(session_);
  std::vector<ResolvedRoute> routes;
  const bool is_removed = session_.subscribe(xds::Type::route, name).removed;
  if (const auto* configuration =
          is_removed ? nullptr : resolver.get<xds::RouteConfiguration>(xds::Type::route, name)) {
    for (const xds::Route& route : configuration->routes) routes.push_back(resolver.resolve(route));
  }
  set_dependencies(name, topic, std::move(resolver.dependencies));
  topic.problem = std::move(resolver.problem);
  if (!resolver.is_complete) {
    if (resolver.is_rejected && !topic.route) topic.state = TopicState::unavailable;
    return resolver.is_rejected;
  }

  may_have_unused_brokers_ |= topic.route != nullptr;
  topic.route = routes.empty() ? nullptr : std::make_shared<const TopicRoute>(build_topic_route(routes));
  if (topic.state == TopicState::loading) topic.fetch_ms = now_ms - topic.subscribed_ms;
  topic.state = topic.route && !topic.route->auto_create ? TopicState::ready : TopicState::missing;
  topic.updated_ms = now_ms;
  if (!topic.route) return true;
  for (const wire::BrokerData& broker : topic.route->data.broker_datas) {
    if (!listed_brokers_ || !listed_brokers_->contains(broker.broker_name)) brokers_[broker.broker_name] = broker;
  }
  return true;
}

void TopicCache::resolve_broker_list() {
  Resolver resolver(session_);
  const xds::Route route{.cluster = std::string(xds::kAllBrokersCluster)};
  const ResolvedRoute resolved = resolver.resolve(route);
  broker_list_dependencies_ = std::move(resolver.dependencies);
  for (const ResourceKey& key : broker_list_dependencies_) dependents_.try_emplace(key);
  server_stale_reason_ = resolved.cluster == nullptr ? std::string() : resolved.cluster->stale_reason;
  may_have_unused_brokers_ = true;
  if (resolved.endpoints == nullptr) return listed_brokers_.reset();
  listed_brokers_ = brokers_of(*resolved.endpoints);
  for (const auto& [name, broker] : *listed_brokers_) brokers_[name] = broker;
}

void TopicCache::set_dependencies(const std::string& name, Topic& topic, std::vector<ResourceKey> dependencies) {
  for (const ResourceKey& key : topic.dependencies) dependents_[key].erase(name);
  topic.dependencies = std::move(dependencies);
  for (const ResourceKey& key : topic.dependencies) dependents_[key].insert(name);
}

void TopicCache::set_deadline(const std::string& name, Topic& topic, std::optional<std::int64_t> deadline_ms) {
  if (topic.deadline_ms) deadlines_.erase({*topic.deadline_ms, name});
  topic.deadline_ms = deadline_ms;
  if (deadline_ms) deadlines_.emplace(*deadline_ms, name);
}

std::optional<std::int64_t> TopicCache::next_deadline_ms() const {
  if (deadlines_.empty()) return std::nullopt;
  return deadlines_.begin()->first;
}

std::vector<std::string> TopicCache::expire_fetches(std::int64_t now_ms) {
  std::vector<std::string> expired;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now_ms) {
    const std::string& name = expired.emplace_back(deadlines_.begin()->second);
    Topic& topic = topics_.at(name);
    set_deadline(name, topic, std::nullopt);
    if (topic.state != TopicState::loading) continue;
    const bool silence_means_missing = session_.protocol() && !session_.server_reports_missing() &&
                                       session_.resources(xds::Type::route).at(name).is_awaited();
    topic.state = silence_means_missing ? TopicState::missing : TopicState::unavailable;
    if (silence_means_missing) topic.problem.clear();
  }
  return expired;
}

void TopicCache::retry_unavailable(std::int64_t now_ms) {
  for (auto& [name, topic] : topics_) {
    if (topic.state != TopicState::unavailable) continue;
    topic.state = TopicState::loading;
    set_deadline(name, topic, now_ms + limits_.fetch_timeout_ms);
  }
}

// Topics without a route go first. A route is never dropped while it could not be fetched again.
bool TopicCache::evict_one() {
  const auto victim = std::ranges::min_element(topics_, {}, [](const Topics::value_type& entry) {
    const Topic& topic = entry.second;
    return std::tuple(topic.deadline_ms.has_value(), topic.state == TopicState::ready, topic.used, topic.last_used_ms);
  });
  if (victim == topics_.end() || victim->second.deadline_ms) return false;
  if (victim->second.state == TopicState::ready && !can_refetch()) return false;
  drop(victim);
  return true;
}

TopicCache::Topics::iterator TopicCache::drop(Topics::iterator entry) {
  set_dependencies(entry->first, entry->second, {});
  session_.unsubscribe(xds::Type::route, entry->first);
  may_have_unused_brokers_ = true;
  return topics_.erase(entry);
}

void TopicCache::sweep(std::int64_t now_ms) {
  for (auto entry = topics_.begin(); entry != topics_.end();) {
    Topic& topic = entry->second;
    if (std::exchange(topic.used, false)) topic.last_used_ms = now_ms;
    const bool is_idle = !topic.deadline_ms && now_ms - topic.last_used_ms >= limits_.idle_timeout_ms;
    entry = is_idle && can_refetch() ? drop(entry) : std::next(entry);
  }
  for (auto entry = dependents_.begin(); entry != dependents_.end();) {
    const auto& [key, topics] = *entry;
    const bool is_unused = topics.empty() && std::ranges::count(broker_list_dependencies_, key) == 0;
    if (is_unused) session_.unsubscribe(key.first, key.second);
    entry = is_unused ? dependents_.erase(entry) : std::next(entry);
  }
  if (std::exchange(may_have_unused_brokers_, false)) prune_brokers();
  if (now_ms - resubscribed_ms_ >= kResubscribeIntervalMs) {
    resubscribed_ms_ = now_ms;
    session_.resubscribe_awaited();
  }
}

void TopicCache::prune_brokers() {
  std::set<std::string_view> in_use;
  for (const auto& [name, topic] : topics_) {
    if (!topic.route) continue;
    for (const wire::BrokerData& broker : topic.route->data.broker_datas) in_use.insert(broker.broker_name);
  }
  std::erase_if(brokers_, [&](const Brokers::value_type& entry) {
    return !in_use.contains(entry.first) && !(listed_brokers_ && listed_brokers_->contains(entry.first));
  });
}

}  // namespace gantry::xds_client
