#include "xds_server/cluster_poller.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "base/json_text.h"
#include "base/words.h"
#include "wire/codes.h"
#include "wire/fastjson.h"

namespace gantry::xds_server {
namespace {

// The logical queues of a static topic, as JSON. Empty for other topics.
std::string queue_mapping_of(const std::string& route) {
  constexpr std::string_view kField = "topicQueueMappingByBroker";
  if (!route.contains(kField)) return {};
  const auto json = wire::parse_fastjson(route);
  const auto* mapping = json && json->is_object() ? json->get_object().if_contains(kField) : nullptr;
  return mapping != nullptr && mapping->is_object() && !mapping->get_object().empty() ? json_text(*mapping) : "";
}

}  // namespace

ClusterPoller::ClusterPoller(boost::asio::io_context& io, std::string name, PollerConfig config)
    : name_(std::move(name)),
      config_(std::move(config)),
      name_servers_(io, config_.tls),
      alarm_(io, [this] { start_round(); }) {
  alarm_.ring_after({});
}

void ClusterPoller::watch(const std::string& topic) {
  Topic& known = topics_[topic];
  if (known.queues && !known.queues->queues.empty()) return;
  known = {};
  urgent_.insert(topic);
  send_queries();
}

void ClusterPoller::unwatch(const std::string& topic) {
  topics_.erase(topic);
  urgent_.erase(topic);
}

const TopicQueues* ClusterPoller::find(const std::string& topic) const {
  const auto found = topics_.find(topic);
  return found == topics_.end() || !found->second.queues ? nullptr : &*found->second.queues;
}

void ClusterPoller::seek_masters() {
  if (!name_servers_.is_available() || Clock::now() < next_seek_) return;
  next_seek_ = Clock::time_point::max();
  name_servers_.seek_masters([this, began = Clock::now()](bool has_changed) {
    next_seek_ = began + kSeekInterval;
    if (has_changed) on_cluster_changed();
  });
}

void ClusterPoller::start_round() {
  name_servers_.refresh([this, before = name_servers_.brokers()] { on_refreshed(before != name_servers_.brokers()); });
}

void ClusterPoller::on_refreshed(bool brokers_changed) {
  const bool available = name_servers_.is_available();
  if (available) available_at_ = Clock::now();
  const bool changed = std::exchange(was_available_, available) != available || brokers_changed;
  const bool was_down = std::exchange(down_, Clock::now() - available_at_ > kDownAfter);
  if (changed && available) {
    spdlog::info("xds: cluster {} has {}", name_, plural(std::ssize(name_servers_.brokers()), "broker"));
  } else if (changed) {
    spdlog::warn("xds: cluster {} is unavailable, and its known routes stay in use: {}", name_, name_servers_.error());
  }
  if (changed || was_down != down_) on_cluster_changed();

  auto next = topics_.upper_bound(cursor_);
  for (std::size_t left = std::min(topics_.size(), config_.topics_per_round); left > 0; --left, ++next) {
    if (next == topics_.end()) next = topics_.begin();
    round_.push_back(next->first);
  }
  if (!round_.empty()) cursor_ = round_.back();
  round_active_ = true;
  send_queries();
}

void ClusterPoller::send_queries() {
  if (!name_servers_.is_available()) round_.clear();
  while (name_servers_.is_available() && in_flight_ < kInFlightMax && !(urgent_.empty() && round_.empty())) {
    // The round always keeps one query in flight, so that a flood of new topics cannot stop it.
    const bool of_round = !round_.empty() && (urgent_.empty() || round_in_flight_ == 0);
    const std::string topic = of_round ? round_.front() : *urgent_.begin();
    urgent_.erase(topic);
    if (of_round) {
      round_.pop_front();
      ++round_in_flight_;
    }
    ++in_flight_;
    ++queries_;
    name_servers_.query_route(topic, [this, topic, of_round](const Result<wire::Command>& response) {
      --in_flight_;
      if (of_round) --round_in_flight_;
      on_response(topic, response);
      send_queries();
    });
  }
  if (round_.empty() && round_in_flight_ == 0 && std::exchange(round_active_, false))
    alarm_.ring_after(config_.interval);
}

void ClusterPoller::on_response(const std::string& name, const Result<wire::Command>& response) {
  const auto found = topics_.find(name);
  if (found == topics_.end()) return;
  const auto updated = response ? update(name, found->second, *response) : std::unexpected(response.error());
  if (updated) return;
  ++failed_queries_;
  if (!found->second.queues && !name_servers_.is_available()) urgent_.insert(name);
  if (log_limit_.admit())
    spdlog::warn("xds: cluster {}: cannot query topic {:?}: {:?}", name_, name, updated.error().message);
}

Result<void> ClusterPoller::update(const std::string& name, Topic& topic, const wire::Command& response) {
  const std::size_t hash = std::hash<std::string>()(response.body);
  if (hash == topic.response_hash && !topic.shrinking) return {};
  TopicQueues next;
  bool brokers_added = false;
  if (response.code == wire::response_code::kSuccess) {
    auto route = wire::decode_body<wire::TopicRouteData>(response.body);
    if (!route) return std::unexpected(route.error());
    for (const wire::BrokerData& broker : route->broker_datas) brokers_added |= name_servers_.add_broker(broker);
    next = {std::move(route->queue_datas), route->order_topic_conf.value_or(""), queue_mapping_of(response.body)};
  }
  topic.response_hash = hash;
  topic.shrinking = keep_unconfirmed_removals(topic, next);
  std::ranges::sort(next.queues, {}, &wire::QueueData::broker_name);
  const bool changed = topic.queues != next;
  topic.queues = std::move(next);
  if (brokers_added) on_cluster_changed();
  if (changed) on_topic_changed(name);
  return {};
}

// A live broker that is missing from a route has either lost the topic, or not yet registered with a restarted name
// server. Only the next round's broker list can tell, so the queues stay until then. Returns whether any stayed.
bool ClusterPoller::keep_unconfirmed_removals(const Topic& topic, TopicQueues& next) const {
  if (!topic.queues) return false;
  bool kept = false;
  for (const wire::QueueData& queues : topic.queues->queues) {
    const std::string& broker = queues.broker_name;
    if (std::ranges::find(next.queues, broker, &wire::QueueData::broker_name) != next.queues.end()) continue;
    const bool is_gone = !name_servers_.brokers().contains(broker);
    if (is_gone || (topic.shrinking && !name_servers_.is_unregistered(broker))) continue;
    next.queues.push_back(queues);
    next.order_topic_conf = topic.queues->order_topic_conf;
    next.topic_queue_mapping = topic.queues->topic_queue_mapping;
    kept = true;
  }
  return kept;
}

}  // namespace gantry::xds_server
