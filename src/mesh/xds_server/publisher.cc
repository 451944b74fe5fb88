#include "xds_server/publisher.h"

#include <algorithm>
#include <utility>

#include "net/clock.h"
#include "net/endpoint.h"
#include "routing/broker_names.h"
#include "wire/headers/send.h"
#include "xds/codec.h"

namespace gantry::xds_server {
namespace {

constexpr std::chrono::seconds kTickInterval{1};
constexpr int kRepublishBatch = 200;  // topics per turn of the event loop

}  // namespace

Publisher::Publisher(boost::asio::io_context& io, ResourceCache& cache, PollerConfig config)
    : io_(io),
      cache_(cache),
      config_(std::move(config)),
      clusters_(cache),
      republish_alarm_(io, [this] { republish_batch(); }),
      tick_alarm_(io, [this] { tick(); }) {
  cache_.on_topic_subscribed = [this](const std::string& topic) { on_subscribed(topic); };
  cache_.on_topic_unused = [this](const std::string& topic) { on_unused(topic); };
  cache_.on_brokers_requested = [this] {
    for (const auto& poller : pollers_) poller->seek_masters();
  };
  tick_alarm_.ring_after(kTickInterval);
}

Publisher::~Publisher() {
  cache_.on_topic_subscribed = cache_.on_topic_unused = nullptr;
  cache_.on_brokers_requested = nullptr;
}

Result<void> Publisher::configure(const route_config::Mesh& mesh) {
  std::vector<std::string> names;
  std::map<std::string, std::vector<std::string>> addresses;
  for (const route_config::NameServers& cluster : mesh.clusters) {
    const auto endpoints = net::parse_endpoints(cluster.addresses);
    if (!endpoints) return std::unexpected(in_context("name servers of cluster " + cluster.cluster, endpoints.error()));
    names.push_back(cluster.cluster);
    for (const net::Endpoint& endpoint : *endpoints) addresses[cluster.cluster].push_back(net::to_string(endpoint));
  }
  auto before = std::exchange(pollers_, {});
  for (const std::string& name : names) {
    const auto same =
        std::ranges::find_if(before, [&](const auto& poller) { return poller && poller->name() == name; });
    pollers_.push_back(same == before.end() ? make_poller(name) : std::move(*same));
    pollers_.back()->name_servers().set_addresses(addresses[name]);
  }
  rules_.use(mesh.routes, names, net::steady_now_ms());
  has_checked_names_ = false;
  publish_brokers();
  return {};
}

std::unique_ptr<ClusterPoller> Publisher::make_poller(const std::string& cluster) {
  auto poller = std::make_unique<ClusterPoller>(io_, cluster, config_);
  poller->on_cluster_changed = [this] { publish_brokers(); };
  poller->on_topic_changed = [this](const std::string& name) {
    if (const auto found = topics_.find(name); found != topics_.end()) publish(name, found->second);
    if (name == wire::kAutoCreateTopic) republish_all();
  };
  poller->watch(wire::kAutoCreateTopic);
  for (const auto& [name, topic] : topics_) poller->watch(name);
  return poller;
}

void Publisher::on_subscribed(const std::string& name) {
  idle_since_.erase(name);
  Topic& topic = topics_[name];
  if (topic.exists) return;
  // A missing topic may have been created since the last poll, so it is queried again. The auto-create template is
  // always being polled, and other topics depend on it.
  cache_.set_pending(xds::Type::route, name);
  if (name != wire::kAutoCreateTopic) {
    for (const auto& poller : pollers_) poller->watch(name);
  }
  publish(name, topic);
}

void Publisher::on_unused(const std::string& name) {
  if (!topics_.at(name).exists || idle_since_.size() >= kIdleTopicsMax) return drop(name);
  idle_since_[name] = Clock::now();
}

void Publisher::drop(const std::string& name) {
  for (const std::string& layout : topics_.at(name).layouts) clusters_.release(layout, Clock::now());
  topics_.erase(name);
  cache_.remove(xds::Type::route, name);
  if (name == wire::kAutoCreateTopic) return;
  for (const auto& poller : pollers_) poller->unwatch(name);
}

void Publisher::publish_brokers() {
  std::vector<std::pair<std::string, Brokers>> clusters;
  std::vector<std::string> stale;
  bool any_known = false;
  bool any_awaited = false;
  for (const auto& poller : pollers_) {
    const Brokers& brokers = poller->name_servers().brokers();
    clusters.emplace_back(poller->name(), brokers);
    any_known |= !brokers.empty();
    any_awaited |= brokers.empty() && !poller->is_down();
    if (!poller->name_servers().is_available())
      stale.push_back(fmt::format("the name servers of cluster {} are unavailable", poller->name()));
  }
  // A replica that has just started must not replace what the proxies know with an incomplete list.
  if (!cache_.is_warm() && (!any_known || any_awaited)) return;
  if (!any_awaited && !std::exchange(has_checked_names_, true)) {
    routing::BrokerNames names;
    for (const auto& [cluster, brokers] : clusters) {
      for (const auto& [name, broker] : brokers) names.add(cluster, broker);
    }
    if (!accepts_broker_names(names.check())) return;
  }
  clusters_.set_brokers(std::move(clusters), fmt::format("{}", fmt::join(stale, "; ")), Clock::now());
  republish_all();
}

QueuesByCluster Publisher::queues_of(const std::string& topic) const {
  QueuesByCluster queues;
  for (const auto& poller : pollers_) {
    if (const TopicQueues* known = poller->find(topic)) queues[poller->name()] = known;
  }
  return queues;
}

// One layout per rule, or nothing while the topic is unknown. A cluster that is down is left out, but only if another
// one has the topic: unknown must not be reported as missing.
std::optional<std::vector<Layout>> Publisher::layouts_of(const std::string& topic,
                                                         const std::vector<Rule>& rules) const {
  const QueuesByCluster queues = queues_of(topic);
  std::vector<Layout> layouts;
  bool incomplete = false;
  for (const Rule& rule : rules) {
    for (const auto& poller : pollers_) {
      if (queues.contains(poller->name()) || (rule.route && !routing::leads_to(*rule.route, poller->name()))) continue;
      if (!poller->is_down()) return std::nullopt;
      incomplete = true;
    }
    layouts.push_back(make_layout(rule.route.get(), queues, clusters_.brokers()));
  }
  if (incomplete && std::ranges::none_of(layouts, &Layout::has_brokers)) return std::nullopt;
  return layouts;
}

void Publisher::publish(const std::string& name, Topic& topic) {
  if (!cache_.is_warm()) return;
  const auto rules = rules_.rules_for(name, net::steady_now_ms(), [&](const routing::Route& route) {
    return make_layout(&route, queues_of(name), clusters_.brokers()).is_writable(clusters_.brokers());
  });
  auto layouts = layouts_of(name, rules);
  if (!layouts) return;
  const bool exists = std::ranges::any_of(*layouts, &Layout::has_brokers);
  const bool is_routed = std::ranges::any_of(rules, [](const Rule& rule) { return rule.route != nullptr; });
  if (!exists && is_routed) {
    // A producer creates a topic on any broker that has the template, even one that the route hides from consumers.
    layouts = layouts_of(wire::kAutoCreateTopic, rules);
    if (!layouts) return;
    for (Layout& layout : *layouts) layout.cluster.auto_create = true;
  }

  topic.exists = exists;
  for (const std::string& layout : std::exchange(topic.layouts, {})) clusters_.release(layout, Clock::now());
  if (!exists && !is_routed) return cache_.remove(xds::Type::route, name);
  xds::RouteConfiguration configuration{name, {}};
  for (std::size_t i = 0; i < rules.size(); ++i) {
    topic.layouts.push_back(clusters_.acquire(std::move((*layouts)[i])));
    configuration.routes.push_back({rules[i].match, topic.layouts.back(), {}});
  }
  cache_.set(xds::Type::route, name, xds::encode(configuration));
}

void Publisher::republish_all() {
  republish_again_ = republish_from_.has_value();
  if (!republish_from_) republish_from_ = "";
  republish_alarm_.ring_after({});
}

void Publisher::republish_batch() {
  if (!republish_from_) return;
  auto next = topics_.lower_bound(*republish_from_);
  for (int i = 0; i < kRepublishBatch && next != topics_.end(); ++i, ++next) publish(next->first, next->second);
  if (next != topics_.end()) {
    republish_from_ = next->first;
    return republish_alarm_.ring_after({});
  }
  republish_from_.reset();
  if (republish_again_) republish_all();
}

void Publisher::tick() {
  tick_alarm_.ring_after(kTickInterval);
  const auto now = Clock::now();
  std::erase_if(idle_since_, [&](const auto& idle) {
    const bool expired = now - idle.second > kIdleRetention;
    if (expired) drop(idle.first);
    return expired;
  });
  if (clusters_.expire(now)) publish_brokers();
  if (std::exchange(was_migrating_, rules_.is_migrating(net::steady_now_ms()))) republish_all();
}

}  // namespace gantry::xds_server
