// The messages that one consumer holds, and the requests that keep them invisible or give them back.
//
// A renewal replaces the receipt of an unordered message, while the consumer keeps the first one. A lease is therefore
// found by the key of its first receipt, and has at most one renewal in flight. Times are those of a steady clock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "messaging/delivery.h"
#include "queueing/held_messages.h"

namespace gantry::messaging {

inline constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
// The delay lets a consumer's own long polls end first, which would take the message again.
inline constexpr std::int64_t kReleaseDelayMs = 1'000;

using LeaseKey = std::uint64_t;
LeaseKey key_of(const Lease& lease);  // The same in every process.

inline bool is_ordered(const Receipt& receipt) { return receipt.pop.revive_queue_id == wire::kPopOrderReviveQueue; }

// What the consumer did with a message at a replica that does not hold its lease.
struct Settlement {
  LeaseKey key = 0;
  std::optional<std::int64_t> retry_after_ms;  // Empty: the message is done with.

  bool operator==(const Settlement&) const = default;
};

// A lease on its way from a draining replica to another.
struct Handover {
  LeaseKey key = 0;
  std::string topic;
  Receipt receipt;
  std::int64_t held_ms = 0, left_ms = 0, stored_unix_ms = 0;

  bool operator==(const Handover&) const = default;
};

// Whether a batch has reached its consumer. One that has not would be renewed for hours. A doubtful or lost batch is
// still renewed while it could be waiting behind older messages.
enum class Arrival : std::uint8_t {
  assumed,
  confirmed,  // One of its messages has been settled.
  doubtful,   // Its connection was lost just after the response. It gets up to five leases.
  lost,       // The consumer has repeated the receive.
};

// What the messages of one receive share.
struct Batch {
  std::string group, topic;
  std::int64_t began_ms = 0;
  bool is_renewed = false;
  bool is_released = false;  // When the consumer is gone.
  Arrival arrival = Arrival::assumed;
};

class LeaseTable {
 public:
  static constexpr std::size_t kRequestsMax = 32;  // In flight. Further requests wait.

  using Sources = std::set<std::pair<std::string, std::string>>;  // Group and topic.

  struct Request {
    LeaseKey key = 0;
    wire::Command command;
  };

  LeaseTable(std::int64_t lease_ms, std::int64_t hold_ms_max) : lease_ms_(lease_ms), hold_ms_max_(hold_ms_max) {}

  void add(std::shared_ptr<Batch> batch, Receipt receipt, std::int64_t stored_unix_ms);

  // The consumer settles a message here. claim() suspends its renewal and returns its current receipt, or nothing if it
  // is not held. It must wait while is_busy(). Each claim that returns a receipt needs one unclaim().
  bool is_busy(LeaseKey key) const;
  std::optional<Receipt> claim(LeaseKey key);
  void unclaim(LeaseKey key, bool is_settled);

  void apply(const Settlement& settlement);
  bool release(LeaseKey key);  // False if it is not held.
  // Each ends the renewal of the leases from these sources, or of all if `sources` is null.
  void release_all(const Sources* sources = nullptr);
  void abandon_all(const Sources* sources = nullptr);  // The messages return when their leases expire.
  Sources renewed_sources() const;
  // A replica has failed, and its last settlements are lost. At their next renewal, the messages that the consumer has
  // reached by then are taken as settled: renewing a settled message would deliver it again.
  void suspect_all();

  std::vector<Handover> hand_over(const std::string& group, std::int64_t now_ms);
  void adopt(const std::string& group, Handover lease, std::int64_t now_ms);

  // The requests to send now. Each needs one on_response().
  std::vector<Request> take_due(std::int64_t now_ms, bool may_renew);
  void on_response(LeaseKey key, const wire::Command& response, std::int64_t now_ms);
  std::int64_t next_due_ms() const { return due_.empty() || in_flight_ >= kRequestsMax ? kNever : due_.begin()->first; }

  std::size_t size() const { return held_.size(); }
  bool has_work() const;  // Whether any lease still needs a request.
  queueing::HeldMessages count(const std::string& group, std::int64_t unix_ms) const;

 private:
  enum class Step : std::uint8_t { none, renew, acknowledge, retry };
  struct Held {
    std::shared_ptr<Batch> batch;
    Receipt receipt;
    std::int64_t stored_unix_ms = 0, expires_ms = 0, retry_after_ms = 0;
    std::int64_t due_ms = kNever;  // Its place in due_. Never while it is claimed or has a request in flight.
    std::uint32_t claims = 0;
    Step next = Step::none, in_flight = Step::none;
    bool has_new_receipt = false, is_suspect = false;
  };
  using Table = std::unordered_map<LeaseKey, Held>;

  Table::iterator erase(Table::iterator lease);
  void schedule(LeaseKey key, Held& held, std::int64_t due_ms);
  void reschedule(LeaseKey key, Held& held);
  void note_settled(Held& held);
  bool should_renew(Held& held, std::int64_t now_ms, std::optional<std::int64_t>& oldest_sure_ms) const;
  wire::Command request_for(const Held& held) const;

  const std::int64_t lease_ms_, hold_ms_max_;
  Table held_;
  std::set<std::pair<std::int64_t, LeaseKey>> due_;
  std::size_t in_flight_ = 0;
  std::int64_t reached_ms_ = std::numeric_limits<std::int64_t>::min();  // The newest batch with a settled message.
};

}  // namespace gantry::messaging
