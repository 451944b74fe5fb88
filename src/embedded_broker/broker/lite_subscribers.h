// Which consumer subscribes to which lite topics. It is kept in memory only: clients repeat their subscriptions.
// Rule: org.apache.rocketmq.broker.lite.LiteSubscriptionRegistryImpl.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "remoting/server.h"

namespace gantry::broker {

// Lite topics are named by their queues here. The prefix of a parent's queues stands for all of them.
struct LiteSubscriber {
  std::string group, client_id, parent;
  std::weak_ptr<remoting::Peer> peer;
  std::int64_t seen_ms = 0;
  std::set<std::string, std::less<>> queues;  // Change it through LiteSubscribers.
  std::set<std::string, std::less<>> ready;   // Queues that may have messages for it.
  std::string last_read;                      // The ready queues take turns, in the order of their names.
};

class LiteSubscribers {
 public:
  // Its long polls wait under this name, which no topic can have.
  static std::string key_of(std::string_view group, std::string_view client_id);

  // References stay valid until the subscriber is removed.
  LiteSubscriber* find(std::string_view group, std::string_view client_id);
  LiteSubscriber& open(const std::string& group, const std::string& client_id, const std::string& parent);
  void remove(LiteSubscriber& subscriber);
  void remove_if(const std::function<bool(const LiteSubscriber&)>& matches);

  // Each returns whether it has changed something.
  bool subscribe(LiteSubscriber& subscriber, const std::string& queue);
  bool unsubscribe(LiteSubscriber& subscriber, const std::string& queue);

  // Those of the queue itself, and those of all queues of its parent. An empty `group` means every group.
  std::vector<LiteSubscriber*> of_queue(std::string_view queue, std::string_view group) const;
  std::size_t size() const { return by_key_.size() + subscriptions_; }  // Subscribers and their subscriptions.

 private:
  std::map<std::string, LiteSubscriber, std::less<>> by_key_;
  std::map<std::string, std::vector<LiteSubscriber*>, std::less<>> by_queue_;
  std::size_t subscriptions_ = 0;
};

}  // namespace gantry::broker
