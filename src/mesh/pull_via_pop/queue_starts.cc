#include "pull_via_pop/queue_starts.h"

#include <algorithm>
#include <utility>

namespace gantry::pull_via_pop {

QueueStarts::Start* QueueStarts::find(const std::string& queue) {
  const auto found = starts_.find(queue);
  return found == starts_.end() ? nullptr : &found->second;
}

// A repeated query does not extend the time, because each report repeats the query of a paused queue.
void QueueStarts::on_query(const std::string& queue, std::int64_t now_ms) {
  if (starts_.size() < kQueuesMax) starts_.try_emplace(queue, Start{.settled_at_ms = now_ms + kFirstPullMs});
}

void QueueStarts::on_offset_found(const std::string& queue, std::int64_t now_ms) {
  Start* start = find(queue);
  if (start != nullptr && !std::exchange(start->has_offset, true)) start->settled_at_ms = now_ms + kStoreMs;
}

void QueueStarts::expect_real_offset(const std::string& queue) {
  if (starts_.size() < kQueuesMax || starts_.contains(queue)) starts_[queue].expects_real_offset = true;
}

bool QueueStarts::expects_real_offset(const std::string& queue) const {
  const auto found = starts_.find(queue);
  return found != starts_.end() && found->second.expects_real_offset;
}

std::optional<std::int64_t> QueueStarts::on_real_pull(const std::string& queue, std::int64_t offset,
                                                      std::int64_t now_ms) {
  Start* start = find(queue);
  if (start == nullptr || !start->expects_real_offset) return std::nullopt;
  if (!start->has_offset) start->settled_at_ms = now_ms + kFirstPullMs;
  if (!start->first_pull) start->first_pull = offset;
  return start->first_pull;
}

bool QueueStarts::take_second_query(const std::string& queue) {
  Start* start = find(queue);
  return start != nullptr && !start->has_offset && !std::exchange(start->was_queried_again, true);
}

void QueueStarts::on_adopted(const std::string& queue) {
  if (Start* start = find(queue)) {
    start->expects_real_offset = false;
    start->first_pull.reset();
  }
}

std::int64_t QueueStarts::settled_at_ms() const {
  std::int64_t latest_ms = 0;
  for (const auto& [queue, start] : starts_) latest_ms = std::max(latest_ms, start.settled_at_ms);
  return latest_ms;
}

}  // namespace gantry::pull_via_pop
