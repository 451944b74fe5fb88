#include "broker/lite_subscribers.h"

namespace gantry::broker {

std::string LiteSubscribers::key_of(std::string_view group, std::string_view client_id) {
  return std::string(group).append(1, ' ').append(client_id);
}

LiteSubscriber* LiteSubscribers::find(std::string_view group, std::string_view client_id) {
  const auto found = by_key_.find(key_of(group, client_id));
  return found == by_key_.end() ? nullptr : &found->second;
}

LiteSubscriber& LiteSubscribers::open(const std::string& group, const std::string& client_id,
                                      const std::string& parent) {
  if (LiteSubscriber* former = find(group, client_id); former != nullptr && former->parent != parent) remove(*former);
  return by_key_
      .try_emplace(key_of(group, client_id), LiteSubscriber{.group = group, .client_id = client_id, .parent = parent})
      .first->second;
}

void LiteSubscribers::remove(LiteSubscriber& subscriber) {
  while (!subscriber.queues.empty()) unsubscribe(subscriber, std::string(*subscriber.queues.begin()));
  by_key_.erase(key_of(subscriber.group, subscriber.client_id));
}

void LiteSubscribers::remove_if(const std::function<bool(const LiteSubscriber&)>& matches) {
  for (auto at = by_key_.begin(); at != by_key_.end();) {
    LiteSubscriber& subscriber = (at++)->second;
    if (matches(subscriber)) remove(subscriber);
  }
}

bool LiteSubscribers::subscribe(LiteSubscriber& subscriber, const std::string& queue) {
  if (!subscriber.queues.insert(queue).second) return false;
  by_queue_[queue].push_back(&subscriber);
  ++subscriptions_;
  return true;
}

bool LiteSubscribers::unsubscribe(LiteSubscriber& subscriber, const std::string& queue) {
  if (subscriber.queues.erase(queue) == 0) return false;
  if (queue.ends_with('$')) subscriber.ready.clear();
  subscriber.ready.erase(queue);
  const auto found = by_queue_.find(queue);
  std::erase(found->second, &subscriber);
  if (found->second.empty()) by_queue_.erase(found);
  --subscriptions_;
  return true;
}

std::vector<LiteSubscriber*> LiteSubscribers::of_queue(std::string_view queue, std::string_view group) const {
  std::vector<LiteSubscriber*> subscribers;
  for (const std::string_view name : {queue, queue.substr(0, queue.rfind('$') + 1)}) {
    const auto found = by_queue_.find(name);
    if (found == by_queue_.end()) continue;
    for (LiteSubscriber* subscriber : found->second) {
      if (group.empty() || subscriber->group == group) subscribers.push_back(subscriber);
    }
  }
  return subscribers;
}

}  // namespace gantry::broker
