// Sends the requests of a retry queue's ReadAhead, which take the place of that queue's POPs.
#include <algorithm>

#include "pull_via_pop/consumer.h"

namespace gantry::pull_via_pop {

// Returns how much of the window's `room` it has taken.
std::int64_t Consumer::pull_ahead(Queues::value_type& entry, std::int64_t room, std::int64_t now_ms) {
  auto& [name, queue] = entry;
  const std::int64_t due_ms = queue.read_ahead->next_pull_ms();
  if (now_ms < due_ms) wake_at(due_ms);
  if (now_ms < due_ms || room <= 0) return 0;
  queue.popping = std::min(room, kPopMessagesMax);
  queue.pop_number = ++pops_;
  queue.reserved_until_ms = now_ms + kHungPopMs;
  actions_.pops.push_back({name, queue.read_ahead->pull(queue.popping)});
  return queue.popping;
}

void Consumer::advance_read_ahead(Queues::value_type& entry, std::int64_t now_ms) {
  auto& [name, queue] = entry;
  if (auto pop = queue.read_ahead->advance(now_ms)) {
    queue.popping = 1;
    queue.reserved_until_ms = 0;  // It brings no new messages.
    actions_.pops.push_back({name, std::move(*pop)});
  }
  if (now_ms < queue.read_ahead->next_pop_ms()) wake_at(queue.read_ahead->next_pop_ms());
}

void Consumer::on_read_ahead_response(Queue& queue, const wire::Command& response, std::int64_t now_ms) {
  queue.popping = 0;
  if (!queue.messages.has_buffered()) queue.offered_ms = now_ms;
  const std::size_t count = queue.read_ahead->on_response(response, now_ms);
  group_->on_popped(count, count);
  if (count > 0) popped_ms_ = now_ms;
  if (is_closed_) queue.messages.release_all();
}

}  // namespace gantry::pull_via_pop
