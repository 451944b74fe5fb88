#include "backlog/held_by_pop.h"

#include <algorithm>

namespace gantry::lag {

std::int64_t Held::messages() const {
  std::int64_t sum = 0;
  for (const auto& [queue, in] : queues) sum += in.unordered + in.retried;
  return sum;
}

std::int64_t guess_missing(const Held& held) {
  if (held.missing == 0) return held.delivered_since > 0 && held.messages() == 0 ? 1 : 0;
  if (held.queued > 0 && held.messages() == 0) return held.missing - held.queued + 1;
  return held.missing * std::max<std::int64_t>(1, held.messages() / std::max<std::int64_t>(1, held.counted));
}

std::int64_t nominal_guess(const Held& held) {
  const bool is_extrapolated = held.counted > 0 && held.messages() >= held.counted;
  return is_extrapolated ? 0 : guess_missing(held);
}

std::int64_t add_held(const Held& held, std::int64_t guessed, bool is_complete, std::vector<QueueReading>& queues) {
  if (queues.empty()) return 0;
  std::map<std::int32_t, queueing::HeldInQueue> by_id;
  for (const QueueReading& queue : queues) by_id[queue.queue_id];
  by_id.begin()->second.unordered = guessed;
  for (const auto& [queue, in] : held.queues) {
    if (queue.broker_name != queues.front().broker) continue;
    // Java's consumers name queue -1, which stands for all of a broker's.
    (by_id.contains(queue.queue_id) ? by_id[queue.queue_id] : by_id.begin()->second).add(in);
  }
  std::int64_t retried = 0;
  for (QueueReading& queue : queues) {
    const queueing::HeldInQueue& in = by_id[queue.queue_id];
    retried += in.retried;
    if (!queue.lag) continue;
    const std::int64_t ready = *queue.lag - std::min(in.ordered, *queue.lag);
    *queue.lag += in.unordered;
    if (is_complete || held.gap || held.counted + held.missing > 0) queue.ready = ready;
    if (is_complete) queue.in_flight = *queue.lag - ready;
    if (queue.oldest_age_ms) queue.oldest_age_ms = std::max(*queue.oldest_age_ms, in.oldest_ms);
  }
  return retried;
}

}  // namespace gantry::lag
