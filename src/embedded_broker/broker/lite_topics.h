// The lite topics of this broker, and their delivery. A group gets one batch of a lite topic at a time. Only its offset
// is stored, so a restart delivers the batches in flight again. An idle lite topic has no state beyond its queue.
// Rule: org.apache.rocketmq.broker.processor.PopLiteMessageProcessor and lite.AbstractLiteLifecycleManager.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/arrivals.h"
#include "broker/lite_subscribers.h"
#include "broker/offsets.h"
#include "broker/topics.h"
#include "net/alarm.h"
#include "queueing/ordered_pop.h"
#include "wire/lite.h"

namespace gantry::broker {

class LiteTopics {
 public:
  struct Key {
    std::string queue, group;
    auto operator<=>(const Key&) const = default;
  };
  struct Found {
    std::string body;                      // Records.
    std::vector<std::int32_t> deliveries;  // Of each record, before this one.
    std::optional<Error> error;            // A queue could not be read.
  };

  LiteTopics(boost::asio::io_context& io, store::Store& store, Topics& topics, Offsets& offsets, Arrivals& arrivals);

  void load();
  void stop() { alarm_.stop(); }
  // Deletes the lite topics that have expired or lost all messages to retention, and forgets silent subscribers.
  void housekeep(std::int64_t now_ms);
  void on_arrival(store::Queue& queue);  // Of a lite topic.
  void remove_parent(std::string_view parent);
  void remove_group(std::string_view group);

  std::size_t size() const { return queues_.size(); }
  bool contains(std::string_view queue) const { return queues_.contains(queue); }
  LiteSubscribers& subscribers() { return subscribers_; }
  // Subscribes, and notes the messages that wait. wake() then serves its long polls.
  void subscribe(LiteSubscriber& subscriber, const std::string& queue);
  void wake(const LiteSubscriber& subscriber);

  Found take(LiteSubscriber& subscriber, std::size_t messages_max, std::int64_t pop_time_ms, std::int64_t invisible_ms);
  // False if that batch has no such message. A receipt of an earlier batch is ignored.
  bool ack(const Key& key, std::int64_t offset, std::int64_t pop_time_ms);
  // If it `suspends`, the next delivery does not count as an attempt.
  void renew(const Key& key, std::int64_t offset, std::int64_t pop_time_ms, std::int64_t visible_at_ms, bool suspends);
  void seek(const Key& key, const wire::LiteOffsetOption& option);

  // It covers the lite topics that the group subscribes to or has an offset in, or all of them.
  wire::LiteGroupInfo lag_of(const std::string& group, const std::string& parent, bool covers_all, std::size_t top);

 private:
  struct Stream {
    store::Queue* queue = nullptr;
    std::int64_t written_ms = 0;  // The start of the broker, if that is later.
  };
  struct Batch {
    queueing::OrderedPop pop;
    std::uint64_t attempt = 0;
    bool is_suspended = false;
    std::int64_t due_ms = 0;  // Its place in due_.
  };
  using Queues = std::map<std::string_view, Stream>;  // The keys point into the store's queues.

  std::ranges::subrange<Queues::iterator> queues_of(std::string_view parent);
  std::int64_t position_of(std::string_view group, const store::Queue& queue) const;
  // False if the queue has messages that do not fit into the response, or cannot be read.
  bool take_from(const Key& key, std::size_t messages_max, std::int64_t pop_time_ms, std::int64_t invisible_ms,
                 Found& found);
  void offer(std::string_view queue, std::string_view group);
  void schedule(const Key& key, Batch& batch);
  void end_batch(const Key& key);
  void offer_due();
  void remove(const std::vector<std::string>& names);

  store::Store& store_;
  Topics& topics_;
  Offsets& offsets_;
  Arrivals& arrivals_;
  Queues queues_;
  LiteSubscribers subscribers_;
  std::map<Key, Batch> batches_;                // Those with an unacknowledged message.
  std::set<std::pair<std::int64_t, Key>> due_;  // When each becomes visible again.
  std::size_t turn_ = 0;                        // Decides which subscriber is woken first.
  net::Alarm alarm_;
};

}  // namespace gantry::broker
