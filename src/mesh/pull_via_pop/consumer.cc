#include "pull_via_pop/consumer.h"

#include <algorithm>

#include "pull_via_pop/virtual_offset.h"
#include "wire/codes.h"

namespace gantry::pull_via_pop {
namespace {

namespace status = wire::response_code;

constexpr std::int64_t kNonBlockingPullMs = 2'000;  // How long a pull without long polling waits for its turn.
constexpr std::int64_t kUnpulledMs = 5'000;         // How long popped messages wait for a pull.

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

bool Consumer::is_long_poll(const wire::PullMessageRequestHeader& pull) {
  return (pull.sys_flag & wire::pull_flag::kSuspend) != 0 && pull.suspend_timeout_ms > 0;
}

bool Consumer::reads(const wire::MessageQueue& name) const {
  const auto found = queues_.find(name);
  return found != queues_.end() && is_virtual(found->second.messages.next_offset());
}

std::int64_t Consumer::committed_offset(const wire::MessageQueue& name, std::int64_t unix_ms) {
  if (reads(name)) {
    VirtualQueue& messages = queues_.at(name).messages;
    messages.on_offset_query();
    return messages.first_uncommitted();
  }
  if (starts_.size() >= kQueuesMax && !starts_.contains(name)) starts_.erase(starts_.begin());
  return starts_.try_emplace(name, first_virtual_offset(unix_ms, profile_.is_orderly)).first->second;
}

std::optional<std::int64_t> Consumer::seek_limit(const wire::MessageQueue& name) const {
  if (!profile_.is_lite || !reads(name)) return std::nullopt;
  return queues_.at(name).messages.next_offset();
}

// Returns the existing queue, if there is one.
Consumer::Queue& Consumer::add_queue(const wire::MessageQueue& name, std::int64_t offset) {
  return queues_.try_emplace(name, topics_[name.topic], leases_, offset).first->second;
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
  Queue& queue = add_queue(name, offset);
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
    if (const auto popped_ms = queue.messages.first_uncommitted_popped_ms())
      queue.topic.commits.on_unfinished(now_ms - *popped_ms);
  } else if (reports_ == Reports::unsupported) {
    // An application that pulls by itself asks for more when it has finished the last batch.
    on_finished(queue.topic, queue.messages.count_finished(queue.messages.received_offset()), now_ms);
  }
  queue.last_pull = std::move(header);
  queue.waiting_pull = id;
  queue.busy_respond_by_ms = now_ms + hold_time_ms(queue, now_ms);
  queue.respond_by_ms = std::max(queue.busy_respond_by_ms, now_ms + relaxed_hold_time_ms(name, queue, now_ms));
}

// While a handler is free, no delivery waits for the commit of an unordered queue. 0 for the other queues.
std::int64_t Consumer::relaxed_hold_time_ms(const wire::MessageQueue& name, const Queue& queue,
                                            std::int64_t now_ms) const {
  const auto popped_ms = queue.messages.first_uncommitted_popped_ms();
  if (!popped_ms || is_stopping_ || uses_orderly_pop(name) || !is_long_poll(queue.last_pull)) return 0;
  return std::min(queue.last_pull.suspend_timeout_ms, queue.topic.commits.hold_ms(now_ms - *popped_ms));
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
  if (found == queues_.end()) return;  // The messages came over an earlier connection.
  found->second.active_ms = now_ms;
  commit(found->second, offset, now_ms);
}

void Consumer::commit(Queue& queue, std::int64_t offset, std::int64_t now_ms) {
  const std::int64_t before = queue.messages.first_uncommitted();
  const auto popped_ms = queue.messages.first_uncommitted_popped_ms();
  on_finished(queue.topic, queue.messages.commit(offset), now_ms);
  if (queue.messages.first_uncommitted() == before) return;
  queue.progress_ms = now_ms;
  if (popped_ms) queue.topic.commits.on_commit(now_ms - *popped_ms);
}

bool Consumer::on_reset(const wire::MessageQueue& name, std::int64_t offset, std::int64_t now_ms) {
  const auto found = queues_.find(name);
  if (found == queues_.end()) return false;
  group_->history().on_reset(name, now_ms);
  gate_of(*found, now_ms).reset(name.queue_id, offset, now_ms);
  return true;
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
  count_messages();
  for (auto entry = queues_.begin(); entry != queues_.end();) {
    Queue& queue = entry->second;
    // An orderly acknowledgement moves the group's offset, and would undo the reset.
    if (queue.gate && queue.gate->target().is_orderly && queue.gate->is_resetting()) queue.messages.release_all();
    if (!has_free_handler(queue)) queue.respond_by_ms = std::min(queue.respond_by_ms, queue.busy_respond_by_ms);
    if (queue.waiting_pull && (queue.messages.has_records() || now_ms >= queue.respond_by_ms)) respond(queue, now_ms);
    if (queue.waiting_pull) wake_at(queue.respond_by_ms);
    release_if_not_pulled(queue, now_ms);
    if (queue.reads_ahead()) advance_read_ahead(*entry, now_ms);
    relock_if_due(*entry, now_ms);
    if (needs_watching(queue, now_ms)) request_report(now_ms);
    entry = !queue.waiting_pull && expire_if_idle(*entry, now_ms) ? queues_.erase(entry) : std::next(entry);
  }
  update_windows(now_ms);
  limit_held_messages(now_ms);
  if (is_stopping_ || is_closed_) leases_.flush();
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
    const std::int64_t offset = queue.last_pull.queue_offset;
    response.records =
        carries_receipts() ? queue.messages.deliver_with_receipt(offset) : queue.messages.deliver(offset, count);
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
  queue.release_after(keep_ms() / 2);  // The client may have moved to another connection.
  // A response lost in the disconnect may have locked the queue. Repeating the attempt yields a receipt to release.
  const bool may_be_locked = uses_orderly_pop(entry.first) && queue.pop_failed;
  if (is_closed_ && may_be_locked && queue.popping == 0 && !queue.is_recovering) {
    queue.is_recovering = true;
    start_pop(entry, 1, false, now_ms);
  }
  return !queue.has_request() && !queue.reads_ahead();
}

// An application that calls pull() itself does not prefetch, so it needs no window.
bool Consumer::pulls_on_demand() const {
  return reports_ == Reports::unsupported && !profile_.is_push && !profile_.is_lite && !profile_.commits_in_pulls;
}

void Consumer::warn(const std::string& text) {
  if (group_->add_warning(text)) actions_.warnings.push_back(text);
}

void Consumer::wake_at(std::int64_t time_ms) { actions_.wake_at_ms = std::min(actions_.wake_at_ms, time_ms); }

}  // namespace gantry::pull_via_pop
