#include "pull_via_pop/consumer.h"

#include <algorithm>
#include <set>

#include "base/parse_number.h"
#include "pull_via_pop/virtual_offset.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/pop.h"

namespace gantry::pull_via_pop {
namespace {

namespace status = wire::response_code;

constexpr std::int64_t kPopMessagesMax = 32;  // The brokers' limit.
// Apache's broker does not wake a waiting POP for a redelivery, so this also bounds a redelivery's delay.
constexpr std::int64_t kPollMs = 5'000;
constexpr std::int64_t kNonBlockingPullMs = 2'000;  // How long a pull without long polling waits for its turn.
constexpr std::int64_t kReservationMs = 50;  // A long poll that takes longer is assumed to wait on an empty queue.
constexpr std::int64_t kHungPopMs = 1'000;   // Any other POP that takes longer no longer keeps other brokers waiting.
constexpr std::int64_t kCommitChecksPerJob =
    16;  // Bounds the share of its time that a handler waits for a slow commit.
constexpr std::int64_t kStalledCommitMs = 500;
constexpr std::int64_t kUnpulledMs = 5'000;  // How long popped messages wait for a pull.
constexpr std::int64_t kGateWakeMs = 10;     // Consumers poll a closed gate, which another one may be opening.

// In RocksDB mode a POP locks its whole topic, and one that finds the lock taken sleeps although messages are waiting.
// A POP for all queues also takes those messages. A POP for one queue must instead be repeated soon.
constexpr std::int64_t kBusyRocksdbPollMs = 120;
constexpr std::int64_t kIdleRocksdbPollMs = 1'000;
constexpr std::int64_t kPullingMs = 1'000;  // A queue without a pull for longer is paused, or not assigned.

// Intervals between status requests, while they are needed.
constexpr std::int64_t kIdleClientReportMs = 10;
constexpr std::int64_t kBusyClientReportMs = 100;
constexpr std::int64_t kSlowestReportMs = 1'000;
constexpr std::int64_t kSlowestAwaitedReportMs = 200;

bool is_long_poll(const wire::PullMessageRequestHeader& pull) {
  return (pull.sys_flag & wire::pull_flag::kSuspend) != 0 && pull.suspend_timeout_ms > 0;
}

// Retry topics always use orderly POP, which writes no checkpoint. Apache's broker cannot parse the topic name in a
// checkpoint of %RETRY%group, and then stops redelivering for every group that shares the revive queue.
bool uses_orderly_pop(const ClientProfile& profile, const wire::MessageQueue& queue) {
  return profile.is_orderly || queueing::is_retry_topic(queue.topic);
}

std::string pop_error(const wire::MessageQueue& queue, const wire::Command& response) {
  if (response.code == status::kRequestCodeNotSupported)
    return fmt::format("broker {} does not support POP; --pull-via-pop needs RocketMQ 5", queue.broker_name);
  if (response.code == status::kServiceNotAvailable)
    return fmt::format("POP needs the master of broker {}: {}", queue.broker_name, response.remark);
  return fmt::format("POP from broker {} failed: {}", queue.broker_name, response.remark);
}

}  // namespace

std::string seek_error(std::string_view group, std::int64_t offset) {
  return fmt::format(
      "group {} is served by POP (--pull-via-pop) and cannot seek to offset {}; restart the consumer without seek(), "
      "and move the group with `gantry group reset`",
      group, offset);
}

Consumer::Consumer(std::shared_ptr<Group> group, std::string unique_id, Settings settings)
    : group_(std::move(group)),
      unique_id_(std::move(unique_id)),
      settings_(settings),
      leases_(group_->name(), settings.invisible_ms, &group_->history()),
      patience_ms_(settings.invisible_ms) {
  profile_.is_orderly = settings.is_orderly;
  group_->attach(leases_);
}

bool Consumer::reads(const wire::MessageQueue& name) const {
  const auto found = queues_.find(name);
  return found != queues_.end() && is_virtual(found->second.messages.next_offset());
}

std::int64_t Consumer::committed_offset(const wire::MessageQueue& name, std::int64_t unix_ms) {
  if (reads(name)) return queues_.at(name).messages.first_uncommitted();
  if (starts_.size() >= kQueuesMax && !starts_.contains(name)) starts_.erase(starts_.begin());
  return starts_.try_emplace(name, first_virtual_offset(unix_ms, profile_.is_orderly)).first->second;
}

std::optional<std::int64_t> Consumer::seek_limit(const wire::MessageQueue& name) const {
  if (!profile_.is_lite || !reads(name)) return std::nullopt;
  return queues_.at(name).messages.next_offset();
}

void Consumer::on_pull(PullId id, const wire::MessageQueue& name, wire::PullMessageRequestHeader header,
                       std::int64_t now_ms) {
  const auto reject = [&](std::string error) {
    actions_.responses.push_back(
        {.id = id, .code = status::kIllegalOperation, .error = std::move(error), .is_refusal = true});
  };
  const std::int64_t offset = header.queue_offset;
  if (offset >= kVirtualOffsetMax) return reject(seek_error(group_->name(), offset));
  if (queues_.size() >= kQueuesMax && !queues_.contains(name))
    return reject(fmt::format("a consumer served by POP can read at most {} queues", kQueuesMax));

  const bool has_commit = (header.sys_flag & wire::pull_flag::kCommitOffset) != 0;
  if (has_commit) profile_.commits_in_pulls = true;
  if ((header.sys_flag & wire::pull_flag::kLitePull) != 0) profile_.is_lite = true;
  if (is_orderly(offset)) profile_.is_orderly = true;
  Queue& queue = queues_.try_emplace(name, leases_, offset).first->second;
  starts_.erase(name);
  const bool is_repeated = offset == queue.last_pull.queue_offset;
  if (!has_commit && !is_repeated && !queue.messages.can_rewind_to(offset)) {
    queue.messages.release_all();  // The client has discarded them, and its commits would keep them held.
    return reject(seek_error(group_->name(), offset));
  }
  if (queue.waiting_pull)  // The client has given up on it.
    actions_.responses.push_back({*queue.waiting_pull, status::kPullNotFound, queue.last_pull.queue_offset});

  queue.messages.on_pull(offset);
  if (has_commit) {
    // A client never lowers its commit, so it could not show the progress of messages below it.
    if (header.commit_offset > queue.messages.next_offset() && header.commit_offset < kVirtualOffsetMax)
      queue.messages.on_pull(header.commit_offset);
    commit(queue, header.commit_offset, now_ms);
  } else if (reports_ == Reports::unsupported) {
    // An application that pulls by itself asks for more when it has finished the last batch.
    window_.on_finished(queue.messages.count_finished(queue.messages.received_offset()), now_ms);
  }
  queue.last_pull = std::move(header);
  queue.waiting_pull = id;
  queue.respond_by_ms = now_ms + hold_time_ms(queue, now_ms);
}

// While a commit is expected, the hold time backs off with the time since the queue last made progress.
std::int64_t Consumer::hold_time_ms(const Queue& queue, std::int64_t now_ms) const {
  if (is_stopping_) return kStoppingPullMs;
  if (!is_long_poll(queue.last_pull)) return kNonBlockingPullMs;
  const std::int64_t longest = std::min(queue.last_pull.suspend_timeout_ms, kPollMs);
  if (!profile_.commits_in_pulls || !queue.messages.has_uncommitted()) return longest;
  // An orderly queue stands still until the commit arrives.
  const std::int64_t shortest = profile_.is_orderly ? 1 : 25;
  const std::int64_t checks = profile_.is_orderly ? 4 : kCommitChecksPerJob;
  return std::min(longest, std::clamp<std::int64_t>((now_ms - queue.progress_ms) / checks, shortest, 250));
}

void Consumer::on_commit(const wire::MessageQueue& name, std::int64_t offset, std::int64_t now_ms) {
  const auto found = queues_.find(name);
  if (found == queues_.end()) return;  // The messages came over an earlier connection, which has released them.
  found->second.active_ms = now_ms;
  commit(found->second, offset, now_ms);
}

void Consumer::commit(Queue& queue, std::int64_t offset, std::int64_t now_ms) {
  const std::int64_t before = queue.messages.first_uncommitted();
  window_.on_finished(queue.messages.commit(offset), now_ms);
  if (queue.messages.first_uncommitted() != before) queue.progress_ms = now_ms;
}

void Consumer::on_pop_response(const wire::MessageQueue& name, const wire::Command& response, std::int64_t now_ms) {
  Queue& queue = queues_.at(name);
  const bool is_empty = response.code == status::kPollingTimeout || response.code == status::kPullNotFound;
  const bool of_all_queues = std::exchange(queue.pops_all_queues, false);
  queue.popping = 0;
  queue.pop_failed = !is_empty && response.code != status::kSuccess;
  queue.has_backlog = !is_empty && parse_number<std::int64_t>(response.fields.get("restNum")) > 0;
  if (is_empty) {
    queue.watch.on_empty_pop(now_ms);
  } else {
    queue.watch.on_pop(queue.has_backlog || queue.pop_failed, now_ms);
  }
  note_outage(*queues_.find(name), response, now_ms);
  if (queue.pop_failed) return fail_pull(queue, response.code, pop_error(name, response), now_ms);
  if (is_empty && response.remark.contains("timeout too much")) {
    // Only a signed POP carries the proxy's time.
    const char* cause =
        profile_.signs ? "; the broker is slow, or its clock is ahead of the proxy's" : "; the broker is slow";
    return fail_pull(queue, status::kSystemError, pop_error(name, response) + cause, now_ms);
  }
  if (is_empty) {
    // A POP that does not wait is also empty when it finds the queue locked by another one.
    const bool has_waited = !waits_by_notification(queue);
    if (has_waited || queue.watch.is_quiet(now_ms)) group_->history().on_empty(name, now_ms);
    if (has_waited) queue.respond_by_ms = now_ms;
    return;
  }
  auto batch = read_popped_batch(response, group_->name(), name);
  if (!batch) return fail_pull(queue, status::kSystemError, batch.error().message, now_ms);
  accept(*queues_.find(name), std::move(*batch), of_all_queues, now_ms);
}

void Consumer::on_notification_response(const wire::MessageQueue& name, const wire::Command& response,
                                        std::int64_t now_ms) {
  ArrivalWatch& watch = queues_.at(name).watch;
  note_outage(*queues_.find(name), response, now_ms);
  if (response.code != status::kSuccess) return watch.on_wait_failed();
  if (response.fields.get("hasMsg") == "true") return watch.on_arrival();
  watch.on_nothing();
}

void Consumer::note_outage(const Queues::value_type& entry, const wire::Command& response, std::int64_t now_ms) {
  if (!is_unavailable(response)) return;
  group_->history().on_unavailable(entry.first.broker_name, now_ms);
  if (entry.second.gate) entry.second.gate->recheck();
}

void Consumer::accept(Queues::value_type& entry, PoppedBatch batch, bool of_all_queues, std::int64_t now_ms) {
  const auto& [name, source] = entry;
  popped_ms_ = now_ms;
  group_->on_popped(batch.receipts.size(), batch.redeliveries);
  // The other group has its own offsets, so it still receives these messages.
  for (Receipt& receipt : batch.foreign) {
    warn(
        fmt::format("the POP retry topic {0} is also the retry topic of group {1}_{2}, which receives this group's "
                    "redeliveries; set enableRetryTopicV2=true on the brokers",
                    receipt.topic, group_->name(), name.topic));
    leases_.acknowledge(leases_.add(std::move(receipt), now_ms));
  }
  if (source.gate && source.gate->may_lose_on_failover()) {
    for (Receipt& receipt : batch.receipts) receipt.is_lost_on_failover = true;
  }
  skip_replayed(batch, now_ms);
  const auto buffer = [&](Queue& queue, PoppedBatch part) {
    if (!queue.messages.has_buffered()) queue.offered_ms = now_ms;
    queue.messages.add(std::move(part), now_ms);
  };
  if (!of_all_queues) return buffer(entry.second, std::move(batch));
  for (auto& [queue_id, part] : split_by_queue(std::move(batch))) {
    // A queue that was just added to the topic gets its offsets with the client's first pull.
    const auto [found, is_new] = queues_.try_emplace({name.broker_name, queue_id, name.topic}, leases_, 0);
    if (is_new) found->second.active_ms = now_ms;
    buffer(found->second, std::move(part));
  }
  for (auto& [other, queue] : queues_) {
    if (queue.gate == source.gate) queue.has_backlog = source.has_backlog;
  }
}

// The history has no orderly messages. Another proxy would repeat the ones that it does not know, and skipping their
// successors here would leave an older message as the last one processed.
void Consumer::skip_replayed(PoppedBatch& batch, std::int64_t now_ms) {
  std::vector<Receipt> replayed = extract_if(batch, [&](const Receipt& receipt) {
    return !receipt.is_orderly() && group_->history().is_replayed(receipt, now_ms);
  });
  group_->on_skipped(replayed.size());
  for (Receipt& receipt : replayed) leases_.acknowledge(leases_.add(std::move(receipt), now_ms));
}

void Consumer::on_gate_response(PopGate& gate, const wire::Command& response, std::int64_t now_ms) {
  if (is_unavailable(response)) group_->history().on_unavailable(gate.target().broker, now_ms);
  const Result<void> result = gate.on_response(response, now_ms);
  if (result && gate.may_lose_on_failover()) {
    warn(
        fmt::format("broker {} has replicas and {} RocksDB POP mode, where a failover can lose the messages in "
                    "progress; set popConsumerKVServiceEnable=false on the brokers, or do not convert this group",
                    gate.target().broker, gate.is_rocksdb() ? "is in" : "may be in"));
  }
  if (result && gate.delays_backlog()) {
    warn(
        fmt::format("broker {} may be in RocksDB POP mode, so topic {} waits up to {} s for the long polls of earlier "
                    "consumers to end",
                    gate.target().broker, gate.target().topic, PopGate::kLongPollMs / 1'000));
  }
  if (result) return;
  const std::int32_t code = response.code == status::kSuccess ? status::kSystemError : response.code;
  for (auto& [name, queue] : queues_) {
    if (queue.gate.get() == &gate) fail_pull(queue, code, result.error().message, now_ms);
  }
}

bool Consumer::on_reset(const wire::MessageQueue& name, std::int64_t offset, std::int64_t now_ms) {
  const auto found = queues_.find(name);
  if (found == queues_.end()) return false;
  group_->history().on_reset(name, now_ms);
  gate_of(*found, now_ms).reset(name.queue_id, offset, now_ms);
  return true;
}

void Consumer::on_report(const Result<wire::ConsumerRunningInfo>& report, std::int64_t now_ms) {
  next_report_ms_ = now_ms + kSlowestReportMs;
  if (!report) {
    reports_ = report.error().code == Errc::timeout ? Reports::unknown : Reports::unsupported;
    return;
  }
  profile_.apply(*report);
  reports_ = report->mq_table.empty() ? Reports::unsupported : Reports::supported;
  std::int64_t finished = 0, cached = 0;
  for (const auto& [name, info] : report->mq_table) {
    const auto found = queues_.find(name);
    if (found == queues_.end()) continue;
    finished += found->second.messages.count_finished(found->second.received_before_report - info.cached_msg_count);
    cached += info.cached_msg_count;
    // The client's timer would send this commit seconds later. An orderly queue or a hand-over waits for it.
    if (is_stopping_ || (profile_.is_lite && profile_.is_orderly)) commit(found->second, info.commit_offset, now_ms);
    if (profile_.is_lite) watch_polling(found->second, info, now_ms);
  }
  window_.on_finished(finished, now_ms);
  if (finished == 0) {
    const std::int64_t waited_ms = now_ms - std::max(window_.last_finished_ms(), popped_ms_);
    const std::int64_t slowest =
        profile_.is_orderly || is_stopping_
            ? kSlowestAwaitedReportMs
            : std::clamp(waited_ms / kCommitChecksPerJob, kBusyClientReportMs, kSlowestReportMs);
    report_interval_ms_ = std::clamp(report_interval_ms_ * 2, kIdleClientReportMs, slowest);
  } else {
    report_interval_ms_ = cached == 0 ? kIdleClientReportMs : kBusyClientReportMs;
  }
  next_report_ms_ = now_ms + report_interval_ms_;
}

// A lite pull consumer keeps pulling and committing when its application has stopped calling poll(). The messages that
// the application has not seen go to other consumers. Those that it has polled stay, because it may just be slow.
void Consumer::watch_polling(Queue& queue, const wire::ProcessQueueInfo& info, std::int64_t now_ms) {
  const std::int64_t unpolled = info.cached_msg_count > 0 ? info.cached_msg_min_offset : 0;
  const std::int64_t waited_ms = now_ms - queue.unpolled_since_ms;
  if (unpolled != queue.unpolled_offset) {
    // It was slow, and processes released messages too. Without more patience, every message would be repeated.
    if (std::exchange(queue.is_stalled, false)) patience_ms_ = std::max(patience_ms_, 2 * waited_ms);
    queue.unpolled_offset = unpolled;
    queue.unpolled_since_ms = now_ms;
  } else if (unpolled != 0 && waited_ms >= patience_ms_) {
    queue.is_stalled = true;
    queue.messages.release_from(unpolled);
  }
}

// Whether a hand-over or watch_polling() needs a report now.
bool Consumer::needs_watching(const Queue& queue, std::int64_t now_ms) {
  if (reports_ == Reports::unsupported || is_closed_) return false;
  if (is_stopping_ && !profile_.commits_in_pulls && queue.messages.has_uncommitted()) return true;
  if (!profile_.is_lite) return false;
  if (queue.is_stalled) return true;
  if (!queue.messages.has_uncommitted()) return false;
  const std::int64_t from_ms = profile_.is_orderly ? 0 : queue.progress_ms + patience_ms_ / 3;
  if (now_ms < from_ms) wake_at(from_ms);
  return now_ms >= from_ms;
}

void Consumer::on_client_id() {
  if (reports_ != Reports::unsupported) return;
  reports_ = Reports::pending;
  if (next_report_ms_ != kNever) next_report_ms_ = 0;
}

void Consumer::stop_delivering(std::int64_t now_ms) {
  is_stopping_ = true;
  for (auto& [name, queue] : queues_) queue.respond_by_ms = std::min(queue.respond_by_ms, now_ms + kStoppingPullMs);
}

bool Consumer::holds_messages() const {
  return leases_.size() > 0 || std::ranges::any_of(queues_, [](const auto& entry) {
           return entry.second.popping > 0 || entry.second.messages.has_uncommitted();
         });
}

void Consumer::close() {
  is_closed_ = true;
  for (auto& [name, queue] : queues_) {
    queue.messages.release_all();
    if (const auto id = std::exchange(queue.waiting_pull, std::nullopt))
      actions_.responses.push_back({*id, status::kPullNotFound, queue.last_pull.queue_offset});
  }
}

Actions Consumer::advance(std::int64_t now_ms) {
  for (auto entry = queues_.begin(); entry != queues_.end();) {
    Queue& queue = entry->second;
    // An orderly acknowledgement moves the group's offset, and would undo the reset.
    if (queue.gate && queue.gate->target().is_orderly && queue.gate->is_resetting()) queue.messages.release_all();
    if (queue.waiting_pull && (queue.messages.has_records() || now_ms >= queue.respond_by_ms)) respond(queue, now_ms);
    if (queue.waiting_pull) wake_at(queue.respond_by_ms);
    release_if_not_pulled(queue, now_ms);
    if (needs_watching(queue, now_ms)) request_report(now_ms);
    entry = !queue.waiting_pull && expire_if_idle(*entry, now_ms) ? queues_.erase(entry) : std::next(entry);
  }
  window_.on_busy(std::min(unfinished(), concurrency()), now_ms);
  actions_.lease_requests = leases_.take_due(now_ms);
  wake_at(leases_.next_due_ms());
  if (!is_closed_) {
    if (!is_stopping_) start_pops(now_ms);
    drive_gates(now_ms);
  }
  return std::exchange(actions_, {});
}

void Consumer::respond(Queue& queue, std::int64_t now_ms) {
  PullResponse response{*std::exchange(queue.waiting_pull, std::nullopt), status::kPullNotFound};
  if (queue.messages.has_records()) {
    if (!queue.messages.has_uncommitted()) queue.progress_ms = now_ms;
    response.code = status::kSuccess;
    if (profile_.is_lite && (profile_.commits_by_itself || reports_ == Reports::unknown)) queue.messages.keep_history();
    const auto count = static_cast<std::size_t>(std::max(queue.last_pull.max_messages, 1));
    response.records = queue.messages.deliver(queue.last_pull.queue_offset, count);
  }
  response.next_offset = queue.messages.next_offset();
  queue.active_ms = queue.offered_ms = queue.responded_ms = now_ms;
  actions_.responses.push_back(std::move(response));
}

void Consumer::fail_pull(Queue& queue, std::int32_t code, const std::string& error, std::int64_t now_ms) {
  if (const auto id = std::exchange(queue.waiting_pull, std::nullopt)) {
    queue.active_ms = now_ms;
    actions_.responses.push_back({.id = *id, .code = code, .error = error});
  }
}

// A suspended or paused consumer stops pulling, but its timer still commits.
void Consumer::release_if_not_pulled(Queue& queue, std::int64_t now_ms) {
  if (!queue.messages.has_buffered()) return;
  const std::int64_t release_at_ms = queue.offered_ms + std::min(kUnpulledMs, settings_.invisible_ms * 2 / 3);
  if (now_ms < release_at_ms) return wake_at(release_at_ms);
  queue.messages.release_buffered();
}

// Releases the messages of a queue that the client no longer attends to. Returns whether it can be forgotten.
bool Consumer::expire_if_idle(Queues::value_type& entry, std::int64_t now_ms) {
  Queue& queue = entry.second;
  const std::int64_t idle_at_ms = queue.active_ms + settings_.invisible_ms * 2 / 3;
  if (!is_closed_ && now_ms < idle_at_ms) {
    wake_at(idle_at_ms);
    return false;
  }
  queue.messages.release_all();
  // A response lost in the disconnect may have locked the queue. Repeating the attempt yields a receipt to release.
  const bool may_be_locked = uses_orderly_pop(profile_, entry.first) && queue.pop_failed;
  if (is_closed_ && may_be_locked && queue.popping == 0 && !queue.is_recovering) {
    queue.is_recovering = true;
    start_pop(entry, 1, false, now_ms);
  }
  return queue.popping == 0 && !queue.watch.is_waiting();
}

PopGate& Consumer::gate_of(Queues::value_type& entry, std::int64_t now_ms) {
  auto& [name, queue] = entry;
  const bool orderly = uses_orderly_pop(profile_, name);
  if (!queue.gate || queue.gate->target().is_orderly != orderly) {
    queue.gate = group_->gate(name, orderly, now_ms);
    warn_of_differences(name);
  }
  return *queue.gate;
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
    if (!queue.gate || !queue.gate->is_rocksdb() || queue.gate->target().is_orderly) continue;
    TopicReaders& topic = all[queue.gate.get()];
    if (is_long_poll(queue.last_pull) && (queue.waiting_pull || now_ms - queue.responded_ms < kPullingMs))
      ++topic.pulling;
    if (queue.pops_all_queues) topic.is_popping = true;
  }
  return all;
}

// An application that calls pull() itself does not prefetch, so it needs no window.
bool Consumer::pulls_on_demand() const {
  return reports_ == Reports::unsupported && !profile_.is_push && !profile_.is_lite && !profile_.commits_in_pulls;
}

std::int64_t Consumer::concurrency() const {
  return settings_.concurrency > 0 ? settings_.concurrency : profile_.concurrency();
}

std::int64_t Consumer::unfinished() const {
  std::int64_t sum = 0;
  for (const auto& [name, queue] : queues_) sum += queue.messages.unfinished();
  return sum;
}

// An orderly queue is handed over by waking a POP. In RocksDB mode, one POP waits for all queues of a topic.
bool Consumer::waits_by_notification(const Queue& queue) const {
  return is_long_poll(queue.last_pull) && !profile_.is_orderly && !pulls_on_demand() && queue.gate &&
         !queue.gate->is_rocksdb();
}

void Consumer::wait_for_arrival(Queues::value_type& entry, std::int64_t now_ms) {
  auto& [name, queue] = entry;
  if (now_ms < queue.watch.next_wait_ms()) return wake_at(queue.watch.next_wait_ms());
  wire::NotificationRequestHeader header;
  header.consumer_group = group_->name();
  header.topic = name.topic;
  header.queue_id = name.queue_id;
  header.broker_name = name.broker_name;
  header.poll_time_ms = ArrivalWatch::wait_ms(queues_.size());
  header.order = uses_orderly_pop(profile_, name);
  queue.watch.on_wait(header.poll_time_ms, now_ms);
  actions_.notifications.push_back({name, wire::make_request(wire::request_code::kNotification, header)});
}

void Consumer::start_pops(std::int64_t now_ms) {
  // The Go client does not report its concurrency, which may be higher than assumed.
  const bool is_assumed = settings_.concurrency <= 0 && !profile_.reported_concurrency && !profile_.is_lite;
  const std::int64_t window = std::max(window_.size(concurrency()), is_assumed ? (3 * concurrency() + 1) / 2 : 0);
  const std::int64_t room = window - unfinished();
  std::int64_t reserved = 0;
  std::vector<Queues::value_type*> candidates;
  for (auto& entry : queues_) {
    const Queue& queue = entry.second;
    if (queue.is_stalled) return;
    if (queue.popping == 0 && !queue.watch.is_waiting() && queue.waiting_pull) candidates.push_back(&entry);
    if (queue.popping > 0 && now_ms < queue.reserved_until_ms) reserved += queue.popping;
  }
  if (candidates.empty() || std::ssize(leases_) >= kLeasesMax) return;
  // The first report shows whether the client is orderly, even if its lock request went over an earlier connection.
  if (reports_ == Reports::pending) return request_report(now_ms);
  candidates = admit(std::move(candidates), now_ms);

  // A queue without a known backlog is asked only for its share of the window.
  const std::int64_t share = (window - 1) / std::ssize(queues_) + 1;
  Readers topics = readers(now_ms);
  std::ranges::sort(candidates, {}, [](const auto* entry) { return entry->second.pop_number; });
  for (auto* entry : candidates) {
    const Queue& queue = entry->second;
    if (queue.gate->target().is_orderly && queue.messages.holds_last_message()) continue;
    if (waits_by_notification(queue) && !queue.watch.should_pop(now_ms)) {
      // A full consumer does not wait, because it would take the wake-up from one that has room.
      if (room > 0) wait_for_arrival(*entry, now_ms);
      continue;
    }
    const auto topic = topics.find(queue.gate.get());
    if (topic != topics.end() && topic->second.is_popping) continue;
    const bool of_all_queues = topic != topics.end() && queue.gate->is_open_for_all(topic->second.pulling);
    const auto shares = static_cast<std::int64_t>(of_all_queues ? topic->second.pulling : 1);
    const std::int64_t wanted = std::max<std::int64_t>(queue.last_pull.max_messages, 1) * shares;
    std::int64_t count = std::min({queue.has_backlog ? wanted : share * shares, wanted, room - reserved});
    if (pulls_on_demand()) {
      count = wanted;
    } else if (profile_.is_orderly) {
      count = profile_.is_lite ? kPopMessagesMax : 1;  // Lite pull consumers commit rarely.
    } else if (count <= 0) {
      if (reserved > 0) wake_at(now_ms + kReservationMs);
      continue;
    }
    if (!start_pop(*entry, count, of_all_queues, now_ms)) request_report(now_ms);
    if (queue.pops_all_queues) topic->second.is_popping = true;
    if (now_ms < queue.reserved_until_ms) reserved += queue.popping;
  }
  if (room <= 0 && !pulls_on_demand() && !profile_.is_orderly && commits_hide_progress(now_ms)) request_report(now_ms);
}

std::int64_t Consumer::poll_time_ms(const Queues::value_type& entry, std::int64_t now_ms) const {
  const auto& [name, queue] = entry;
  if (is_closed_ || !is_long_poll(queue.last_pull) || waits_by_notification(queue)) return 0;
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
  if (!queue.pop_failed) queue.attempt = queue.pop_number;

  wire::PopMessageRequestHeader header;  // bornTime stays 0, which makes the broker use its own clock.
  header.consumer_group = group_->name();
  header.topic = name.topic;
  header.queue_id = of_all_queues ? -1 : name.queue_id;
  header.broker_name = name.broker_name;
  header.max_messages = static_cast<std::int32_t>(queue.popping);
  header.invisible_time_ms = settings_.invisible_ms;
  header.poll_time_ms = poll_time_ms(entry, now_ms);
  queue.reserved_until_ms = now_ms + (header.poll_time_ms == 0 ? kHungPopMs : queue.has_backlog ? kReservationMs : 0);
  header.init_mode = 0;  // The oldest message. A client's choice of a later start has been committed by now.
  header.exp_type = subscription->type.empty() ? "TAG" : std::move(subscription->type);
  header.exp = subscription->expression.empty() ? "*" : std::move(subscription->expression);
  const bool orderly = uses_orderly_pop(profile_, name);
  header.order = orderly;
  if (orderly) header.attempt_id = fmt::format("{}-{}", unique_id_, queue.attempt);
  actions_.pops.push_back({name, wire::make_request(wire::request_code::kPopMessage, header)});
  return true;
}

// Commits on a timer come seconds late, and one slow message holds back the commit of all that follow it.
bool Consumer::commits_hide_progress(std::int64_t now_ms) const {
  return !profile_.commits_in_pulls || std::ranges::any_of(queues_, [&](const auto& entry) {
    return entry.second.messages.unfinished() > 1 && now_ms - entry.second.progress_ms >= kStalledCommitMs;
  });
}

void Consumer::request_report(std::int64_t now_ms) {
  if (now_ms < next_report_ms_) return wake_at(next_report_ms_);
  next_report_ms_ = kNever;
  actions_.request_report = true;
  for (auto& [name, queue] : queues_) queue.received_before_report = queue.messages.received_offset();
}

// The proxy cannot tell whether the application depends on these, so it does not refuse the consumer.
void Consumer::warn_of_differences(const wire::MessageQueue& name) {
  if (!profile_.is_orderly && (profile_.is_lite || pulls_on_demand()))
    warn("pull consumers lose the order within a queue; use --pull-via-pop-orderly if they need it");
  if (profile_.is_lite && !profile_.subscriptions.contains(name.topic))
    warn("consumers that assign() the same queue share its messages, instead of each receiving all");
}

void Consumer::warn(const std::string& text) {
  if (group_->add_warning(text)) actions_.warnings.push_back(text);
}

void Consumer::wake_at(std::int64_t time_ms) { actions_.wake_at_ms = std::min(actions_.wake_at_ms, time_ms); }

}  // namespace gantry::pull_via_pop
