// The messages that one consumer holds on the brokers. Each lease is renewed until it is acknowledged or released.
// A renewal replaces the receipt, so a lease has at most one request in flight.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "pull_via_pop/ack_batch.h"
#include "pull_via_pop/ack_history.h"
#include "pull_via_pop/popped_batch.h"
#include "queueing/held_messages.h"

namespace gantry::pull_via_pop {

inline constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

using LeaseId = std::uint64_t;

struct LeaseRequest {
  LeaseId id = 0;  // For a batch, its first lease.
  std::string broker;
  wire::Command command;
};

// The CHANGE_MESSAGE_INVISIBLETIME request that hands a message to the group's other consumers.
wire::Command release_request(const std::string& group, const Receipt& receipt);

// Whether the response shows that the broker may be down or restarting.
bool is_unavailable(const wire::Command& response);

class Leases {
 public:
  static constexpr std::size_t kRequestsMax = 512;  // In flight. Further requests wait.
  // How long an expired lease waits for an unavailable broker, if a new master would not redeliver its message.
  static constexpr std::int64_t kOutageMsMax = 600'000;
  static constexpr std::int64_t kBatchDelayMs = 100;        // How long an acknowledgement waits for others.
  static constexpr std::int64_t kBatchRefusalMs = 600'000;  // A broker that refuses a batch gets none for this long.

  struct Term {
    std::int64_t invisible_ms = 0;
    std::int64_t renewal_ms = 0;  // The interval between renewals.
  };

  // Unordered acknowledgements are added to `history`, if there is one. It outlives the leases.
  Leases(std::string group, std::int64_t invisible_ms, AckHistory* history = nullptr)
      : group_(std::move(group)), term_{invisible_ms, invisible_ms / 2}, history_(history) {}

  void use(Term term) { term_ = term; }
  LeaseId add(Receipt receipt, std::int64_t now_ms);
  // For a lease that began elsewhere, and may end soon. It is renewed at once.
  LeaseId take_over(Receipt receipt, std::int64_t now_ms);
  // Null once the lease has ended.
  Receipt* receipt_of(LeaseId id);
  std::optional<std::int64_t> began_ms(LeaseId id) const;  // Likewise empty.
  // Call one of these once per lease. A failed request is retried until the broker redelivers the message anyway.
  void acknowledge(LeaseId id) { finish(id, Operation::acknowledge); }
  void release(LeaseId id) { finish(id, Operation::release); }
  void release_after(LeaseId id, std::int64_t delay_ms);

  // A pinned lease defers its acknowledgement until unpin(). The lease of a pulled message starts pinned, and sends no
  // request until it gets a receipt. Without one, unpin() ends it.
  void pin(LeaseId id) { leases_.at(id).is_pinned = true; }
  void unpin(LeaseId id);
  void replace_receipt(LeaseId id, Receipt receipt, std::int64_t now_ms);
  bool is_deferred(LeaseId id) const { return leases_.at(id).is_deferred; }
  bool is_held(LeaseId id) const { return contains(id) && leases_.at(id).next == Operation::renew; }

  // Makes the next take_due() send the acknowledgements that would wait for others.
  void flush() { is_flushing_ = true; }
  // The requests to send now. Each needs one call of on_response().
  std::vector<LeaseRequest> take_due(std::int64_t now_ms);
  void on_response(LeaseId id, const wire::Command& response, std::int64_t now_ms);
  std::int64_t next_due_ms() const;

  bool contains(LeaseId id) const { return leases_.contains(id); }
  std::size_t size() const { return leases_.size(); }
  std::optional<std::int64_t> oldest_ms() const;           // When the oldest lease began.
  queueing::HeldMessages held(std::int64_t now_ms) const;  // Their age is the time since they were popped.
  // The requests that the brokers have confirmed.
  std::uint64_t renewals() const { return renewals_; }
  std::uint64_t releases() const { return releases_; }

 private:
  enum class Operation { none, renew, acknowledge, release };
  struct Lease {
    Receipt receipt;
    std::int64_t began_ms = 0;
    std::int64_t expires_ms = 0;
    std::int64_t due_ms = 0;
    std::int64_t release_delay_ms = 0;
    Operation next = Operation::renew;
    Operation in_flight = Operation::none;
    bool is_pinned = false, is_deferred = false;
  };
  struct Batch {
    AckBatch acks;
    std::vector<LeaseId> leases;
    std::int64_t due_ms = 0;
  };

  static std::int64_t deadline_ms(const Lease& lease);
  void finish(LeaseId id, Operation operation);
  void schedule(LeaseId id, Lease& lease, std::int64_t due_ms);
  wire::Command request_for(const Lease& lease) const;
  std::int64_t next_lease_due_ms() const;
  bool joins_batch(const Lease& lease, std::int64_t now_ms) const;
  LeaseRequest start_request(LeaseId id);
  LeaseRequest start_batch(const std::string& broker);
  void on_batch_response(const std::vector<LeaseId>& ids, const wire::Command& response, std::int64_t now_ms);

  std::string group_;
  Term term_;
  AckHistory* history_;
  std::unordered_map<LeaseId, Lease> leases_;
  std::set<std::pair<std::int64_t, LeaseId>> due_;  // The leases that are in no request and no batch.
  std::map<std::string, Batch> open_batches_;       // By broker.
  std::map<LeaseId, std::vector<LeaseId>> batches_in_flight_;
  std::map<std::string, std::int64_t> batch_refused_ms_;  // By broker.
  bool is_flushing_ = false;
  std::size_t in_flight_ = 0;
  LeaseId last_id_ = 0;
  std::uint64_t renewals_ = 0, releases_ = 0;
};

}  // namespace gantry::pull_via_pop
