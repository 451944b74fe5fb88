// Requests and applies the client's status reports, which show the progress that its commits hide.
#include <algorithm>

#include "pull_via_pop/consumer.h"

namespace gantry::pull_via_pop {
namespace {

constexpr std::int64_t kStalledCommitMs = 500;

// Intervals between status requests, while they are needed.
constexpr std::int64_t kIdleClientReportMs = 10;
constexpr std::int64_t kBusyClientReportMs = 100;
constexpr std::int64_t kSlowestReportMs = 1'000;
constexpr std::int64_t kSlowestAwaitedReportMs = 200;

}  // namespace

void Consumer::on_report(const Result<wire::ConsumerRunningInfo>& report, std::int64_t now_ms) {
  next_report_ms_ = now_ms + kSlowestReportMs;
  reported_ms_ = now_ms;
  for (auto& [name, topic] : topics_) topic.needs_report = false;
  if (!report) {
    reports_ = report.error().code == Errc::timeout ? Reports::unknown : Reports::unsupported;
    return;
  }
  profile_.apply(*report);
  reports_ = report->mq_table.empty() ? Reports::unsupported : Reports::supported;
  std::int64_t finished = 0, cached = 0;
  std::map<Topic*, std::int64_t> finished_by_topic;
  for (const auto& [name, info] : report->mq_table) {
    const auto found = queues_.find(name);
    if (found == queues_.end()) continue;
    const std::int64_t count = apply_cache(*found, info);
    finished_by_topic[&found->second.topic] += count;
    finished += count;
    cached += info.cached_msg_count;
    // The client's timer would send this commit seconds later. An orderly queue or a hand-over waits for it.
    if (is_stopping_ || (profile_.is_lite && profile_.is_orderly)) commit(found->second, info.commit_offset, now_ms);
    if (profile_.is_lite) watch_polling(found->second, info, now_ms);
  }
  for (auto& [name, topic] : topics_) {
    on_finished(topic, finished_by_topic[&topic], now_ms);
    if (topic.held_before_probe && profile_.reports_unfinished) judge_probe(name, topic, *report);
  }
  if (finished == 0) {
    const std::int64_t waited_ms = now_ms - std::max(speed_.last_finished_ms(), popped_ms_);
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

// Returns how many more of the queue's messages are known to be finished.
std::int64_t Consumer::apply_cache(Queues::value_type& entry, const wire::ProcessQueueInfo& cache) {
  auto& [name, queue] = entry;
  std::int64_t received = queue.received_before_report;
  if (can_prove_finished(name)) {
    // In a hand-over the report also counts as a commit, and must not confirm itself.
    if (!is_stopping_) queue.messages.on_report(cache, received);
    // A client that has stopped pulling this queue never confirms its last batch, which would fill the window of all
    // queues. One cached message shows that the batch has arrived.
    if (cache.cached_msg_count > 0 && cache.cached_msg_max_offset >= queue.messages.received_offset())
      received = queue.messages.next_offset();
  }
  return queue.messages.count_finished(received - cache.cached_msg_count);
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

}  // namespace gantry::pull_via_pop
