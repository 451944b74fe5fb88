// Decides how many more messages a Consumer may take, and in which batches. README.md describes the window.
#include <algorithm>
#include <ranges>

#include "pull_via_pop/consumer.h"

namespace gantry::pull_via_pop {
namespace {

constexpr std::int64_t kOvertakenMax = 1'000;  // For each topic. A stock client prefetches as many for each queue.
// A larger batch than the window allows takes at most this fraction of the backlog, so that its end is shared evenly.
constexpr std::int64_t kBatchesPerBacklog = 8;

}  // namespace

std::int64_t Consumer::concurrency() const {
  return settings_.concurrency > 0 ? settings_.concurrency : profile_.concurrency();
}

bool Consumer::assumes_concurrency() const {
  return settings_.concurrency <= 0 && !profile_.reported_concurrency && !profile_.is_lite;
}

bool Consumer::has_window_per_topic() const { return assumes_concurrency() && profile_.has_handlers_per_topic(); }

const PrefetchWindow& Consumer::speed_of(const Topic& topic) const {
  return profile_.has_handlers_per_topic() ? topic.speed : speed_;
}

void Consumer::count_messages() {
  for (Topic& topic : topics_ | std::views::values) topic.counts = {};
  unfinished_ = 0;
  for (Queue& queue : queues_ | std::views::values) {
    const std::int64_t unfinished = queue.messages.unfinished();
    const std::int64_t before_probe = queue.overtaken_below - queue.messages.first_uncommitted();
    queue.overtaken = std::max<std::int64_t>(std::min({queue.overtaken, unfinished, before_probe}), 0);
    Topic::Counts& counts = queue.topic.counts;
    ++counts.queues;
    counts.unfinished += unfinished;
    counts.overtaken = std::min(counts.overtaken + queue.overtaken, kOvertakenMax);
    counts.backlog += queue.backlog;
    unfinished_ += unfinished;
  }
  std::erase_if(topics_, [](const auto& entry) { return entry.second.counts.queues == 0; });
}

void Consumer::update_windows(std::int64_t now_ms) {
  count_messages();
  speed_.on_busy(std::min(unfinished_, concurrency()), now_ms);
  beyond_spare_ = 0;
  for (Topic& topic : topics_ | std::views::values) {
    topic.speed.on_busy(std::min(topic.counts.in_window(), concurrency()), now_ms);
    beyond_spare_ += beyond_spare(topic);
  }
  if (has_window_per_topic()) advance_probes(now_ms);
}

void Consumer::on_finished(Topic& topic, std::int64_t count, std::int64_t now_ms) {
  speed_.on_finished(count, now_ms);
  topic.speed.on_finished(count, now_ms);
  if (topic.probe.on_finished(count, now_ms)) topic.needs_report = true;
}

// The Go client's concurrency may be higher than assumed.
std::int64_t Consumer::window_of(const Topic& topic) const {
  return std::max(speed_of(topic).size(concurrency()), assumes_concurrency() ? (3 * concurrency() + 1) / 2 : 0);
}

// How many of the topic's messages count against an explicit total. The others start within a second.
std::int64_t Consumer::beyond_spare(const Topic& topic) const {
  return std::max<std::int64_t>(topic.counts.unfinished - topic.speed.spare(concurrency()), 0);
}

std::int64_t Consumer::room_of(const Topic& topic) const {
  const Topic::Counts& counts = topic.counts;
  if (has_window_per_topic())
    return std::max(window_of(topic) - counts.in_window(), topic.probe.room(counts.unfinished));
  if (!profile_.has_handlers_per_topic()) return window_of(topic) - unfinished_;
  // Other topics can use up the total, but not this topic's spare messages.
  const std::int64_t of_others = std::min(beyond_spare_ - beyond_spare(topic), concurrency());
  return window_of(topic) - counts.unfinished - of_others;
}

// A client never joins two responses, so a part of a batch would occupy a handler as a whole one does. While the window has
// no room for a whole batch, every handler is busy.
std::int64_t Consumer::batch_of(const Queue& queue) const {
  const std::int64_t threads = profile_.reported_concurrency.value_or(1) / profile_.reported_batch;
  const std::int64_t batch = std::min<std::int64_t>(profile_.reported_batch, queue.last_pull.max_messages);
  return std::clamp<std::int64_t>(std::min(batch, concurrency() / threads), 1, kPopMessagesMax);
}

// A client that does not report its batch size may take as long for one message as for many. It gets what it has shown
// that it finishes soon, and so its batches grow if that makes it faster.
std::int64_t Consumer::backlog_batch_of(const Queue& queue) const {
  if (profile_.reported_concurrency || queue.backlog == 0) return 1;
  const bool is_probe = has_window_per_topic() && queue.topic.counts.in_window() >= window_of(queue.topic);
  if (is_probe) return 1;
  std::int64_t batch = speed_of(queue.topic).finished_soon(concurrency());
  // An explicit concurrency is a lite pull consumer's batch size. For others, it shows that a whole pull may be one batch.
  const bool may_take_whole_pull = batch > 0 && settings_.concurrency >= queue.last_pull.max_messages;
  if (profile_.is_lite || may_take_whole_pull) batch = std::max(batch, settings_.concurrency);
  return std::min(batch, queue.topic.counts.backlog / kBatchesPerBacklog);
}

std::int64_t Consumer::busy_handlers(const Queue& queue) const {
  return has_window_per_topic() ? queue.topic.counts.in_window() : unfinished_;
}

bool Consumer::has_free_handler(const Queue& queue) const {
  return busy_handlers(queue) + batch_of(queue) <= concurrency();
}

// The pulls of a consumer with a full window call this often enough, so it sets no timer.
void Consumer::advance_probes(std::int64_t now_ms) {
  for (Topic& topic : topics_ | std::views::values) {
    if (topic.needs_report && !is_closed_) request_report(now_ms);
    if (!topic.probe.advance(topic.counts.unfinished, room_of(topic) <= 0, now_ms)) continue;
    topic.held_before_probe = topic.counts.unfinished;
    for (Queue& queue : queues_ | std::views::values) {
      if (&queue.topic == &topic) queue.probe_from = queue.messages.next_offset();
    }
  }
}

// Only a report shows all queues at one moment. Commits arrive in any order.
void Consumer::judge_probe(const std::string& name, Topic& topic, const wire::ConsumerRunningInfo& report) {
  std::vector<std::pair<Queue*, std::int64_t>> cached;
  std::int64_t total = 0;
  bool has_probe_arrived = false;
  for (auto& [queue_name, queue] : queues_) {
    const auto found = report.mq_table.find(queue_name);
    if (&queue.topic != &topic || found == report.mq_table.end()) continue;
    const wire::ProcessQueueInfo& cache = found->second;
    if (cache.cached_msg_count > 0 && cache.cached_msg_max_offset >= queue.probe_from) return;
    if (queue.received_before_report > queue.probe_from) has_probe_arrived = true;
    cached.emplace_back(&queue, cache.cached_msg_count);
    total += cache.cached_msg_count;
  }
  if (!has_probe_arrived) return;
  const bool is_overtaken = total == *topic.held_before_probe;
  topic.held_before_probe.reset();
  if (!is_overtaken) return;
  for (const auto& [queue, count] : cached) {
    queue->overtaken = count;
    queue->overtaken_below = queue->probe_from;
  }
  topic.probe.on_overtaken();
  group_->on_window_widened();
  warn(fmt::format(
      "a consumer had free handlers although its window for topic {} was full, so the window was widened; look for "
      "handlers that panic, or set --pull-via-pop-concurrency (annotation gantry-sidecar/pull-via-pop-concurrency)",
      name));
}

}  // namespace gantry::pull_via_pop
