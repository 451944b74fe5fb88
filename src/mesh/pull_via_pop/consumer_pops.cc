// Decides which POP and NOTIFICATION requests a Consumer sends.
#include <algorithm>
#include <set>

#include "pull_via_pop/consumer.h"
#include "queueing/pop_size.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/pop.h"

namespace gantry::pull_via_pop {
namespace {

constexpr std::int64_t kReservationMs = 50;  // A long poll that takes longer is assumed to wait on an empty queue.
constexpr std::int64_t kGateWakeMs = 10;     // Consumers poll a closed gate, which another one may be opening.

// In RocksDB mode a POP locks its whole topic, and one that finds the lock taken sleeps although messages are waiting.
// A POP for all queues also takes those messages. A POP for one queue must instead be repeated soon.
constexpr std::int64_t kBusyRocksdbPollMs = 120;
constexpr std::int64_t kIdleRocksdbPollMs = 1'000;
constexpr std::int64_t kPullingMs = 1'000;  // A queue without a pull for longer is paused, or not assigned.

}  // namespace

// Retry topics always use orderly POP, which writes no checkpoint. Apache's broker cannot parse the topic name in a
// checkpoint of %RETRY%group, and then stops redelivering for every group that shares the revive queue.
bool Consumer::uses_orderly_pop(const wire::MessageQueue& name) const {
  return profile_.is_orderly || queueing::is_retry_topic(name.topic);
}

PopGate& Consumer::gate_of(Queues::value_type& entry, std::int64_t now_ms) {
  auto& [name, queue] = entry;
  const bool orderly = uses_orderly_pop(name);
  if (!queue.gate || queue.gate->target().is_orderly != orderly) {
    queue.gate = group_->gate(name, orderly, now_ms);
    queue.topic_watch = topic_watch_of(*queue.gate);
  }
  return *queue.gate;
}

std::shared_ptr<ArrivalWatch> Consumer::topic_watch_of(const PopGate& gate) const {
  for (const auto& [name, queue] : queues_) {
    if (queue.gate.get() == &gate && queue.topic_watch) return queue.topic_watch;
  }
  return std::make_shared<ArrivalWatch>();
}

// One request serves all queues of a topic, if the client pulls them all. Except in RocksDB mode, a queue with a backlog
// also has POPs of its own, which run in parallel.
bool Consumer::reads_all_queues(const Queue& queue, const TopicReaders& topic) const {
  const bool is_idle = waits_by_notification(queue) && !queue.watch.may_have_messages();
  return topic.is_complete && (is_idle || queue.gate->is_rocksdb());
}

void Consumer::drive_gates(std::int64_t now_ms) {
  std::set<const PopGate*> seen;
  for (const auto& [name, queue] : queues_) {
    if (!queue.gate || !seen.insert(queue.gate.get()).second || !queue.gate->has_work()) continue;
    if (auto request = queue.gate->take_request(now_ms))
      actions_.gate_requests.push_back({queue.gate, std::move(*request)});
    wake_at(now_ms + kGateWakeMs);
  }
}

// Returns the candidates whose gates are open.
std::vector<Consumer::Queues::value_type*> Consumer::admit(std::vector<Queues::value_type*> candidates,
                                                           std::int64_t now_ms) {
  std::erase_if(candidates, [&](Queues::value_type* entry) {
    const auto subscription = profile_.subscription_for(entry->second.last_pull);
    const bool has_filter = !subscription || (!subscription->expression.empty() && subscription->expression != "*");
    if (gate_of(*entry, now_ms).admit(entry->first.queue_id, {has_filter}, now_ms)) return false;
    wake_at(now_ms + kGateWakeMs);
    return true;
  });
  return candidates;
}

Consumer::Readers Consumer::readers(std::int64_t now_ms) const {
  Readers all;
  for (const auto& [name, queue] : queues_) {
    if (!queue.gate || queue.gate->target().is_orderly) continue;
    TopicReaders& topic = all[queue.gate.get()];
    const bool is_pulled = queue.waiting_pull || now_ms - queue.responded_ms < kPullingMs;
    if (is_long_poll(queue.last_pull) && is_pulled && !queue.paused_ms) ++topic.pulling;
    if (queue.pops_all_queues) topic.is_popping = true;
  }
  for (auto& [gate, topic] : all) topic.is_complete = topic.pulling > 0 && gate->is_open_for_all(topic.pulling);
  return all;
}

// An orderly queue is handed over by waking a POP. In RocksDB mode, one POP waits for all queues of a topic.
bool Consumer::waits_by_notification(const Queue& queue) const {
  return is_long_poll(queue.last_pull) && !profile_.is_orderly && !pulls_on_demand() && queue.gate &&
         !queue.gate->is_rocksdb();
}

void Consumer::wait_for_arrival(Queues::value_type& entry, bool of_all_queues, std::int64_t now_ms) {
  auto& [name, queue] = entry;
  ArrivalWatch& watch = queue.watch_of(of_all_queues);
  if (now_ms < watch.next_wait_ms()) return wake_at(watch.next_wait_ms());
  if (!uses_orderly_pop(name) && queue.gate->take_count_request(now_ms)) actions_.count_requests.push_back(queue.gate);
  queue.waits_for_all_queues = of_all_queues;
  wire::NotificationRequestHeader header;
  header.consumer_group = group_->name();
  header.topic = name.topic;
  header.queue_id = of_all_queues ? -1 : name.queue_id;
  header.broker_name = name.broker_name;
  const double busy_share = static_cast<double>(busy_handlers(queue)) / static_cast<double>(concurrency());
  header.poll_time_ms = watch.wait_ms(queues_.size(), busy_share);
  header.order = uses_orderly_pop(name);
  watch.on_wait(header.poll_time_ms, now_ms);
  actions_.notifications.push_back({name, wire::make_request(wire::request_code::kNotification, header)});
}

void Consumer::start_pops(std::int64_t now_ms) {
  std::int64_t reserved_in_all = 0;
  const auto reserved_for = [&](const Queue& queue) -> std::int64_t& {
    return has_window_per_topic() ? queue.topic.counts.reserved : reserved_in_all;
  };
  std::vector<Queues::value_type*> candidates;
  for (auto& entry : queues_) {
    const Queue& queue = entry.second;
    if (queue.is_stalled) return;
    if (!queue.has_request() && queue.waiting_pull && !queue.paused_ms) candidates.push_back(&entry);
    if (queue.popping > 0 && now_ms < queue.reserved_until_ms) reserved_for(queue) += queue.popping;
  }
  if (candidates.empty() || std::ssize(leases_) >= 2 * kLeasesMax) return;
  // The first report shows whether the client is orderly, even if its lock request went over an earlier connection.
  if (reports_ == Reports::pending) return request_report(now_ms);
  const bool is_any_full = std::ranges::any_of(
      candidates, [&](const auto* entry) { return room_of(entry->second.topic) < batch_of(entry->second); });
  if (is_any_full && !pulls_on_demand() && !profile_.is_orderly && commits_hide_progress(now_ms))
    request_report(now_ms);
  candidates = admit(std::move(candidates), now_ms);

  Readers topics = readers(now_ms);
  std::ranges::sort(candidates, {}, [](const auto* entry) { return entry->second.pop_number; });
  for (auto* entry : candidates) {
    const Queue& queue = entry->second;
    const std::int64_t room = room_of(queue.topic);
    std::int64_t& reserved = reserved_for(queue);
    if (queue.reads_ahead()) {
      if (room >= batch_of(queue)) reserved += pull_ahead(*entry, room - reserved, now_ms);
      continue;
    }
    if (queue.gate->target().is_orderly && queue.messages.holds_last_message()) continue;
    if (waits_for_holder(entry->second, now_ms)) continue;
    TopicReaders& topic = topics[queue.gate.get()];
    const bool of_all_queues = reads_all_queues(queue, topic);
    if (topic.is_popping && (of_all_queues || queue.gate->is_rocksdb())) continue;
    const ArrivalWatch& watch = entry->second.watch_of(of_all_queues);
    if (watch.is_waiting()) continue;
    if (waits_by_notification(queue) && !watch.should_pop(now_ms)) {
      // A full consumer does not wait, because it would take the wake-up from one that has room.
      if (room >= batch_of(queue)) wait_for_arrival(*entry, of_all_queues, now_ms);
      continue;
    }
    const auto shares = static_cast<std::int64_t>(of_all_queues ? topic.pulling : 1);
    std::int64_t count = pop_count(queue, shares, room - reserved);
    if (count == 0) {
      if (reserved > 0) wake_at(now_ms + kReservationMs);
      continue;
    }
    count = queueing::pop_count_within(settings_.response_bytes_max, shares, count);
    if (!start_pop(*entry, count, of_all_queues, now_ms)) request_report(now_ms);
    if (queue.pops_all_queues) topic.is_popping = true;
    if (now_ms < queue.reserved_until_ms) reserved += queue.popping;
  }
}

// How many messages a POP requests from `shares` queues. 0 if it must wait for room.
std::int64_t Consumer::pop_count(const Queue& queue, std::int64_t shares, std::int64_t room) const {
  const std::int64_t wanted = std::max<std::int64_t>(queue.last_pull.max_messages, 1) * shares;
  if (pulls_on_demand()) return wanted;
  if (profile_.is_orderly) return profile_.is_lite ? kPopMessagesMax : 1;  // Lite pull consumers commit rarely.
  const std::int64_t batch = batch_of(queue);
  if (room < batch) return 0;
  // A queue without a known backlog is asked only for its share of the window.
  const std::int64_t queues = has_window_per_topic() ? queue.topic.counts.queues : std::ssize(queues_);
  const std::int64_t share = ((window_of(queue.topic) - 1) / queues + 1) * shares;
  const std::int64_t count =
      queue.backlog > 0 ? std::max(room, backlog_batch_of(queue)) : std::clamp(share, batch, room);
  return std::min({count, wanted, kPopMessagesMax}) / batch * batch;
}

std::int64_t Consumer::poll_time_ms(const Queues::value_type& entry, std::int64_t now_ms) const {
  const auto& [name, queue] = entry;
  if (is_closed_ || !is_long_poll(queue.last_pull) || waits_by_notification(queue)) return 0;
  if (queue.relock_at_ms != kNever) return 0;
  if (queue.pops_all_queues || !queue.gate || !queue.gate->is_rocksdb()) return kPollMs;
  const bool is_busy = now_ms - popped_ms_ < kPollMs && !queueing::is_retry_topic(name.topic);
  return is_busy ? kBusyRocksdbPollMs : kIdleRocksdbPollMs;
}

// Returns false if the subscription is not known yet.
bool Consumer::start_pop(Queues::value_type& entry, std::int64_t count, bool of_all_queues, std::int64_t now_ms) {
  auto& [name, queue] = entry;
  auto subscription = profile_.subscription_for(queue.last_pull);
  if (!subscription) return false;
  queue.popping = std::min(count, kPopMessagesMax);
  queue.pops_all_queues = of_all_queues;
  queue.pop_number = ++pops_;
  leases_.use(lease_term());
  if (!queue.pop_failed) queue.attempt = queue.pop_number;

  wire::PopMessageRequestHeader header;
  header.consumer_group = group_->name();
  header.topic = name.topic;
  header.queue_id = of_all_queues ? -1 : name.queue_id;
  header.broker_name = name.broker_name;
  header.max_messages = static_cast<std::int32_t>(queue.popping);
  header.invisible_time_ms = lease_term().invisible_ms;
  header.poll_time_ms = poll_time_ms(entry, now_ms);
  queue.reserved_until_ms = now_ms + (header.poll_time_ms == 0 ? kHungPopMs : queue.backlog > 0 ? kReservationMs : 0);
  header.init_mode = 0;  // The oldest message. A client's choice of a later start has been committed by now.
  header.exp_type = subscription->type.empty() ? "TAG" : std::move(subscription->type);
  header.exp = subscription->expression.empty() ? "*" : std::move(subscription->expression);
  const bool orderly = uses_orderly_pop(name);
  header.order = orderly;
  if (orderly) header.attempt_id = fmt::format("{}-{}", unique_id_, queue.attempt);
  // In RocksDB mode, a pull would move the position of the next POP.
  const bool may_read_ahead = orderly && !profile_.is_orderly && queue.gate && !queue.gate->may_be_rocksdb();
  queue.read_ahead = may_read_ahead ? std::make_unique<ReadAhead>(leases_, queue.messages, header) : nullptr;
  actions_.pops.push_back({name, wire::make_request(wire::request_code::kPopMessage, header)});
  return true;
}

}  // namespace gantry::pull_via_pop
