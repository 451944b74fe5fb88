#include "messaging_server/registration.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "net/clock.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::messaging_server {

void Registration::set_subscriptions(const std::string& group, Subscriptions subscriptions) {
  if (group == group_ && subscriptions == subscriptions_) return;
  if (group != group_) other_topics_.clear();
  group_ = group;
  subscriptions_ = std::move(subscriptions);
  version_ms_ = net::unix_now_ms();
  send_heartbeat();
}

void Registration::add_subscription(const std::string& group, const queueing::Subscription& subscription) {
  const auto found = subscriptions_.find(subscription.topic);
  const bool is_known = found != subscriptions_.end();
  if (group == group_ && (is_known ? found->second == subscription : subscriptions_.size() >= kTopicsMax)) return;
  Subscriptions next = group == group_ ? subscriptions_ : Subscriptions();
  next[subscription.topic] = subscription;
  set_subscriptions(group, std::move(next));
}

void Registration::add_topic(const std::string& group, const std::string& topic) {
  if (group_.empty()) group_ = group;
  if (group != group_ || subscriptions_.contains(topic) || subscriptions_.size() + other_topics_.size() >= kTopicsMax)
    return;
  if (other_topics_.insert(topic).second) send_heartbeat();
}

void Registration::resume(const Registration& former) {
  group_ = former.group_;
  subscriptions_ = former.subscriptions_;
  other_topics_ = former.other_topics_;
  version_ms_ = former.version_ms_;
  send_heartbeat();
}

void Registration::add_producer(const std::string& topic) {
  if (produced_.size() < kTopicsMax && produced_.insert(topic).second) send_heartbeat();
}

void Registration::set_reachable(bool is_reachable) {
  if (std::exchange(is_reachable_, is_reachable) == is_reachable || produced_.empty() || !peer_->is_open()) return;
  if (is_reachable) return send_heartbeat();
  for (const std::string& topic : produced_) {
    const wire::UnregisterClientRequestHeader header{.client_id = peer_->identity().client_id, .producer_group = topic};
    peer_->call(wire::make_request(wire::request_code::kUnregisterClient, header), [](wire::Command&&) {});
  }
}

void Registration::send_heartbeat() {
  const bool is_consumer = !subscriptions_.empty() || !other_topics_.empty();
  if (!peer_->is_open() || (!is_consumer && produced_.empty())) return;
  wire::HeartbeatData client{.client_id = is_consumer ? member_id_ : peer_->identity().client_id};
  if (is_reachable_) {
    for (const std::string& topic : produced_) client.producer_data_set.push_back({topic});
  }
  if (is_consumer) {
    wire::ConsumerData& consumer = client.consumer_data_set.emplace_back();
    consumer.group_name = group_;
    consumer.consume_type = wire::kConsumePop;
    for (const auto& [topic, subscription] : subscriptions_)
      consumer.subscription_data_set.emplace_back(subscription).sub_version = version_ms_;
    for (const std::string& topic : other_topics_) {
      if (!subscriptions_.contains(topic)) consumer.subscription_data_set.push_back(queueing::subscribe(topic, "*", 0));
    }
  }
  wire::Command request = wire::make_request(wire::request_code::kHeartBeat);
  request.body = wire::encode_body(client);
  peer_->call(std::move(request), [peer = peer_](wire::Command&& response) {
    if (response.code != wire::response_code::kSuccess && peer->is_open() && peer->context().log_limit.admit())
      spdlog::warn("gRPC: cannot register client {:?} with the brokers: {}", peer->identity().client_id,
                   response.remark);
  });
}

}  // namespace gantry::messaging_server
