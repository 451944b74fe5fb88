// Lets a consumer continue past a slow message of its retry queue. Orderly POP serves that queue, and returns nothing
// more until the whole batch is acknowledged.
//
// The consumer that has the batch reads further messages with plain pulls. It keeps the queue locked meanwhile, by
// deferring the acknowledgement of the batch's last message, the anchor. When the anchor is finished, it repeats its
// POP. The broker lets the same attempt through, and returns the anchor and its successors with new receipts. The last
// of those is the next anchor. Only acknowledgements move the group's offset, so a failure loses nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "pull_via_pop/leases.h"
#include "pull_via_pop/virtual_queue.h"
#include "wire/headers/pop.h"

namespace gantry::pull_via_pop {

class ReadAhead {
 public:
  // `pop` is the request that locks the queue. `leases` and `messages` outlive this object.
  ReadAhead(Leases& leases, VirtualQueue& messages, wire::PopMessageRequestHeader pop)
      : leases_(leases), messages_(messages), pop_(std::move(pop)) {}

  // The POP's response, whose messages have just been added to the queue.
  void on_batch(const wire::Command& response, std::int64_t now_ms);
  // While this is true, the queue must neither start another POP nor be forgotten.
  bool is_active() const { return !run_.empty() || is_waiting(); }
  bool is_waiting() const { return in_flight_ != Request::none; }

  // When pull() may be called. kNever if that depends on an event.
  std::int64_t next_pull_ms() const;
  wire::Command pull(std::int64_t count);
  // Follows the leases' changes, and returns the repeated POP if it is due.
  std::optional<wire::Command> advance(std::int64_t now_ms);
  std::int64_t next_pop_ms() const { return next_pop_ms_; }
  // Each request needs one call. Returns how many messages were added to the queue.
  std::size_t on_response(const wire::Command& response, std::int64_t now_ms);

 private:
  enum class Request { none, pull, pop };

  wire::MessageQueue queue() const;
  void drop_released();
  std::size_t on_pulled(const wire::Command& response, std::int64_t now_ms);
  void on_popped(const wire::Command& response, std::int64_t now_ms);
  void end();

  Leases& leases_;
  VirtualQueue& messages_;
  wire::PopMessageRequestHeader pop_;
  std::vector<LeaseId> before_anchor_;  // The rest of the locked batch.
  std::deque<LeaseId> run_;             // The anchor, and then the pulled messages.
  Request in_flight_ = Request::none;
  LeaseId pulled_after_ = 0;
  std::int64_t next_pull_ms_ = kNever, next_pop_ms_ = 0;
  std::int64_t failed_pops_ = 0;
};

}  // namespace gantry::pull_via_pop
