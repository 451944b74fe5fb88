#include "messaging_server/watches.h"

#include <utility>

#include "wire/codes.h"
#include "wire/headers/pop.h"

namespace gantry::messaging_server {

Watches::State& Watches::state(const Key& key) {
  constexpr std::size_t kStatesMax = 16'384;
  if (states_.size() >= kStatesMax) std::erase_if(states_, [](const auto& entry) { return !entry.second.is_watched; });
  return states_[key];
}

void Watches::watch(const Key& key, bool fifo) {
  // Apache's brokers wake only a group's newest waiter, which may be busy. The others find the message at this pace.
  constexpr std::int64_t kWaitMs = 5'000;
  State& current = state(key);
  if (current.is_watched || current.has_messages || Clock::now() < current.paused_until) return;
  current.is_watched = true;
  const wire::NotificationRequestHeader header{.consumer_group = key.group,
                                               .topic = key.topic,
                                               .queue_id = -1,
                                               .poll_time_ms = kWaitMs,
                                               .order = fifo,
                                               .broker_name = key.broker};
  peer_->call(wire::make_request(wire::request_code::kNotification, header),
              [self = shared_from_this(), key, started = Clock::now()](wire::Command&& response) {
                State& watched = self->state(key);
                watched.is_watched = false;
                watched.has_failed = response.code != wire::response_code::kSuccess;
                watched.has_messages = !watched.has_failed && response.fields.get("hasMsg") == "true";
                // A broker that does not hold the request must not be asked in a tight loop.
                if (!watched.has_messages) watched.paused_until = started + std::chrono::milliseconds(500);
                for (const auto& waiter : std::exchange(self->waiters_, {})) waiter();
              });
}

void Watches::record(const Key& key, Popped result) {
  State& current = state(key);
  // A broker can report messages that a POP does not get, such as those behind a filter.
  if (result == Popped::nothing && current.has_messages)
    current.paused_until = Clock::now() + std::chrono::milliseconds(10);
  if (result == Popped::failure) current.paused_until = Clock::now() + std::chrono::seconds(1);
  current.has_messages = result == Popped::messages;
  current.has_failed = result == Popped::failure;
  current.early_returns = 0;
}

}  // namespace gantry::messaging_server
