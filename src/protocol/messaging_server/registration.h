// Registers one client with the brokers, so that they count it as a consumer and ask it about transactions.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "messaging_server/client_peer.h"
#include "queueing/subscription.h"

namespace gantry::messaging_server {

class Registration {
 public:
  using Subscriptions = std::map<std::string, queueing::Subscription, std::less<>>;  // By topic.
  static constexpr std::size_t kTopicsMax = 1'000;  // Further topics work, but are not registered.

  // A consumer is registered as `member_id`.
  Registration(std::shared_ptr<ClientPeer> peer, std::string member_id)
      : peer_(std::move(peer)), member_id_(std::move(member_id)) {}

  // Each of these sends a heartbeat if something has changed.
  void set_subscriptions(const std::string& group, Subscriptions subscriptions);
  void add_subscription(const std::string& group, const queueing::Subscription& subscription);
  // For a topic whose filter is not known. Brokers keep the filter that they have.
  void add_topic(const std::string& group, const std::string& topic);
  void resume(const Registration& former);  // As a consumer.
  void add_producer(const std::string& topic);
  // Checks need a Telemetry stream. Brokers give a transaction up after 15 of them, so a producer without a stream is
  // not registered.
  void set_reachable(bool is_reachable);

  void send_heartbeat();
  const Subscriptions& subscriptions() const { return subscriptions_; }

 private:
  const std::shared_ptr<ClientPeer> peer_;
  const std::string member_id_;
  std::string group_;
  Subscriptions subscriptions_;
  std::set<std::string, std::less<>> other_topics_;  // Of add_topic().
  std::int64_t version_ms_ = 0;
  std::set<std::string, std::less<>> produced_;
  bool is_reachable_ = false;
};

}  // namespace gantry::messaging_server
