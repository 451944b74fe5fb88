// Decides when an empty queue or topic is worth a POP. A long-polling POP cannot be cancelled, so a consumer with one on
// each queue would take a message from all of them at once. It waits with NOTIFICATION instead, which takes nothing, and
// then pops as many messages as it has room for.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace gantry::pull_via_pop {

class ArrivalWatch {
 public:
  // A queue is popped at least this often. That keeps its POP state alive, and does not depend on notifications.
  static constexpr std::int64_t kQuietMs = 5'000;

  // Apache's broker wakes one waiting consumer for each message. If that one has become busy meanwhile, the others find
  // the message when their wait ends. A consumer with many queues waits longer, to stay near 100 requests per second.
  // From RocketMQ 5.3 on, the wait that ends last is woken. That would be the same consumer's until its window is full,
  // so a wait there shrinks, down to half, with the share of the handlers that are busy.
  std::int64_t wait_ms(std::size_t queues, double busy_share) const {
    constexpr std::int32_t kVersion5_3_0 = 473;
    const auto idle_ms = std::clamp<double>(static_cast<double>(queues) * 10, 750, kQuietMs);
    const double saved_share = broker_version_ >= kVersion5_3_0 ? std::min(busy_share, 1.0) / 2 : 0;
    return static_cast<std::int64_t>(idle_ms * (1 - saved_share));
  }

  bool is_waiting() const { return is_waiting_; }
  bool may_have_messages() const { return may_have_messages_; }
  bool should_pop(std::int64_t now_ms) const { return may_have_messages_ || now_ms - popped_ms_ >= kQuietMs; }
  // Whether the queue has shown neither a message nor a failure for kQuietMs.
  bool is_quiet(std::int64_t now_ms) const { return now_ms - eventful_ms_ >= kQuietMs; }
  // The earliest time for the next NOTIFICATION.
  std::int64_t next_wait_ms() const { return next_wait_ms_; }

  void on_wait(std::int64_t wait_ms, std::int64_t now_ms) {
    is_waiting_ = true;
    began_ms_ = now_ms;
    next_wait_ms_ = now_ms + wait_ms * 2 / 3;  // In case the broker fails, or does not wait.
  }
  void on_broker_version(std::int32_t version) { broker_version_ = version; }
  void on_backlog() { may_have_messages_ = true; }
  void on_nothing() { is_waiting_ = false; }
  void on_arrival() {
    is_waiting_ = false;
    may_have_messages_ = true;
    next_wait_ms_ = began_ms_ + kFalseAlarmMs;
  }
  // A POP follows, which either works or reports the error to the client.
  void on_wait_failed() {
    is_waiting_ = false;
    may_have_messages_ = true;
  }

  void on_empty_pop(std::int64_t now_ms) {
    may_have_messages_ = false;
    popped_ms_ = now_ms;
  }
  // The POP has returned messages, or has failed.
  void on_pop(bool may_have_more, std::int64_t now_ms) {
    may_have_messages_ = may_have_more;
    popped_ms_ = eventful_ms_ = now_ms;
    next_wait_ms_ = 0;
  }

 private:
  // The pace of notifications whose POP finds nothing, as when another consumer was first or a filter skips everything.
  static constexpr std::int64_t kFalseAlarmMs = 25;

  bool may_have_messages_ = true;
  bool is_waiting_ = false;
  std::int32_t broker_version_ = 0;
  std::int64_t began_ms_ = 0, next_wait_ms_ = 0, popped_ms_ = 0, eventful_ms_ = 0;
};

}  // namespace gantry::pull_via_pop
