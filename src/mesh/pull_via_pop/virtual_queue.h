// One consumer's view of one queue: maps its virtual offsets to leases.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "pull_via_pop/leases.h"
#include "wire/bodies/consumer.h"

namespace gantry::pull_via_pop {

class VirtualQueue {
 public:
  // The limits of keep_history(). A seek to an acknowledged message beyond them is rejected.
  static constexpr std::size_t kHistoryMessagesMax = 128;
  static constexpr std::size_t kHistoryBytesMax = std::size_t{1} << 20;
  // Further messages wait for the next pull. A Java client closes its connection at a frame of 16 MiB.
  static constexpr std::size_t kResponseBytesMax = std::size_t{8} << 20;

  // `offset` is that of the first pull. `leases` outlives the queue.
  VirtualQueue(Leases& leases, std::int64_t offset)
      : leases_(leases), next_(offset), received_(offset), finished_(offset), acknowledged_(offset) {}

  // Keeps copies of the latest deliveries. An application that commits a whole batch can still seek back into it.
  void keep_history() { history_start_ = history_start_.value_or(next_); }
  // Whether a pull at this offset would bring back every message from there on.
  bool can_rewind_to(std::int64_t offset) const;

  // Takes note of a pull's offset. An unexpected one releases the messages that the client may not have.
  void on_pull(std::int64_t offset);
  // Buffers a batch until a pull is waiting.
  void add(PoppedBatch batch, std::int64_t now_ms);
  const std::vector<LeaseId>& buffered() const { return buffered_; }
  bool has_buffered() const { return !buffered_.empty(); }
  bool has_records() const { return has_buffered() || !last_response_.empty(); }
  // The records for the pull at `offset`: up to `count` buffered ones, or the last response if the client did not
  // receive it.
  std::string deliver(std::int64_t offset, std::size_t count);
  // Likewise for one message, whose offset is its receipt (receipt_offset.h).
  std::string deliver_with_receipt(std::int64_t offset);
  // The client has received this orderly message at `offset` over an earlier connection.
  void reclaim(std::int64_t offset, Receipt receipt, std::int64_t now_ms);
  // Returns whether this is a new receipt of the orderly message in progress. If so, it replaces the old one.
  bool relock(const Receipt& receipt);

  // Acknowledges the delivered messages below `offset`. Returns how many more messages are now known to be finished.
  std::int64_t commit(std::int64_t offset);
  // The client has finished as many messages as lie below `offset`, in any order. Returns as commit() does.
  std::int64_t count_finished(std::int64_t offset);
  // The next commit also acknowledges the later messages that this report proves finished. `received` is what
  // received_offset() was when the report was requested. See ClientProfile::reports_unfinished.
  void on_report(const wire::ProcessQueueInfo& cache, std::int64_t received);
  // The client takes the queue again. It has discarded its unfinished messages, so their absence proves nothing.
  void on_offset_query() { provable_from_ = next_; }
  void release_from(std::int64_t offset);  // Of the delivered messages.
  void release_buffered();
  void release_all(std::int64_t delay_ms = 0);  // The delay applies to the delivered messages.

  std::int64_t next_offset() const { return next_; }
  // The client has received everything below this offset.
  std::int64_t received_offset() const { return received_; }
  std::int64_t first_uncommitted() const { return delivered_.empty() ? next_ : delivered_.front().offset; }
  std::optional<std::int64_t> first_uncommitted_popped_ms() const {
    return delivered_.empty() ? std::nullopt : leases_.began_ms(delivered_.front().lease);
  }
  bool has_uncommitted() const { return !delivered_.empty(); }
  std::int64_t uncommitted() const { return std::ssize(delivered_); }
  // How many of these the client has finished. Which ones they are is not known.
  std::int64_t finished_but_held() const { return uncommitted() - (next_ - finished_); }
  std::int64_t unfinished() const { return next_ - finished_ + std::ssize(buffered_); }
  // Whether the client or the broker has yet to confirm the newest message.
  bool holds_last_message() const { return has_uncommitted() || leases_.contains(last_lease_); }

 private:
  static constexpr LeaseId kNoLease = 0;  // Of a message that is delivered again from the history.

  struct Delivered {
    std::int64_t offset;
    LeaseId lease;
  };
  struct Copy {
    std::int64_t offset;
    bool has_lease;
    std::string record;
  };
  struct Proof {
    std::int64_t lowest, highest;  // Of the unfinished messages.
    bool names_all;                // There are no others.
    std::int64_t received;
  };
  void acknowledge_finished(const Proof& proof);
  void respond_with(std::int64_t offset, std::string records, const std::vector<LeaseId>& leases);
  void replay_from(std::int64_t offset);
  void forget_oldest_copy();

  Leases& leases_;
  std::int64_t next_, received_, finished_;
  std::int64_t acknowledged_;  // No message from here on has been committed.
  std::optional<Proof> proof_;
  std::int64_t provable_from_ = 0;
  std::deque<Delivered> delivered_;
  std::vector<LeaseId> buffered_;
  std::string buffered_records_;
  std::string last_response_;  // Kept until the next pull shows that it arrived.
  std::int64_t last_response_offset_ = 0;
  LeaseId last_lease_ = kNoLease;
  bool is_orderly_ = false;  // The buffered messages must not overtake released ones.
  std::deque<Copy> history_;
  std::size_t history_bytes_ = 0;
  std::optional<std::int64_t> history_start_;  // The history is complete from here on.
};

}  // namespace gantry::pull_via_pop
