// The messages that a POP group's consumers hold, which an Apache broker counts as consumed.
#pragma once

#include <cstdint>
#include <vector>

#include "backlog/reading.h"
#include "queueing/held_messages.h"

namespace gantry::lag {

struct Held {
  queueing::HeldMessages queues;     // Of one topic.
  std::int64_t counted = 0;          // Consumers that have stated their messages.
  std::int64_t uncounted = 0;        // Consumers that cannot.
  std::int64_t missing = 0;          // Consumers that are extrapolated from the others.
  std::int64_t outdated = 0;         // Of the counted: those whose last request has failed.
  std::optional<Gap> gap{};          // Set if other consumers may hold any number.
  std::int64_t delivered_since = 0;  // The most messages that can have been delivered after the reports.
  std::int64_t unusual_since = 0;    // Of these: those that the group cannot be expected to have finished.
  std::int64_t queued = 0;           // Of the missing: those whose requests have only not had their turn.

  std::int64_t messages() const;
};

// Adds one broker's share to its queues, and returns its share of the retries. `guessed` messages go to the first queue.
// Without `is_complete`, the number in flight stays unknown.
std::int64_t add_held(const Held& held, std::int64_t guessed, bool is_complete, std::vector<QueueReading>& queues);

// What the missing consumers are taken to hold: as many as the others on average, and at least one each. If the reports
// show nothing, the queued consumers hold one together. It is also one if such reports are older than a delivery.
std::int64_t guess_missing(const Held& held);
// The part of that guess which only keeps the group active, and which no reported message supports.
std::int64_t nominal_guess(const Held& held);

}  // namespace gantry::lag
