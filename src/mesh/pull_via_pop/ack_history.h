// The messages that a group has recently acknowledged through this proxy. A broker's new master has offsets that are
// some seconds old, so its POPs replay those messages, and the proxy can skip them.
//
// An offset reset looks the same, but must be delivered. A replay is therefore expected only after the broker was
// unavailable, and no longer once the queue has caught up without one. A queue that did replay can do so again:
// Apache's broker discards its uncommitted POP positions up to 5 s after it has become the master.
//
// A new master also drops acknowledgements until it has minInSyncReplicas, although it reports success. It redelivers
// those messages later through the POP retry topic, and they are skipped too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>

#include "pull_via_pop/popped_batch.h"

namespace gantry::pull_via_pop {

class AckHistory {
 public:
  static constexpr std::size_t kEntriesMax = 100'000;  // A further one replaces the oldest of its queue.
  // Slaves copy the offsets every 10 s, and a request to a master that hangs takes up to 20 s to fail.
  static constexpr std::int64_t kKeepMs = 60'000;
  static constexpr std::int64_t kReplayMs = 30'000;  // The longest replay, from the broker's last failed request.
  // For this long after that request, up to kEntriesMax acknowledgements are kept to recognize redeliveries.
  static constexpr std::int64_t kRecoveryMs = 600'000;

  void add(const Receipt& receipt, std::int64_t now_ms);
  void on_unavailable(std::string_view broker, std::int64_t now_ms);
  // Call it for every popped message. Returns whether a failover has replayed an acknowledged one.
  bool is_replayed(const Receipt& receipt, std::int64_t now_ms);
  void on_empty(const wire::MessageQueue& name, std::int64_t now_ms);
  void on_reset(const wire::MessageQueue& name, std::int64_t now_ms);

  std::size_t size() const { return size_; }

 private:
  struct Entry {
    std::int64_t offset;
    std::uint64_t fingerprint;
    std::int64_t added_ms;
  };
  struct Queue {
    std::deque<Entry> entries;  // By offset.
    std::int64_t replay_until_ms = 0;
    bool has_replayed = false;  // In the period that ends at replay_until_ms.

    void end_replay(std::int64_t now_ms);
  };
  using Key = std::tuple<std::int32_t, std::string, std::string>;  // Queue ID, topic and broker.

  Queue* find(std::int32_t queue_id, const std::string& topic, const std::string& broker);
  bool is_redelivery_of_acknowledged(const Receipt& receipt) const;
  void expire(std::int64_t now_ms);

  std::map<Key, Queue, std::less<>> queues_;
  std::size_t size_ = 0;
  std::unordered_map<std::uint64_t, std::int64_t> pop_time_ms_by_identity_;
  std::int64_t recovery_until_ms_ = 0, next_expiry_ms_ = 0;
};

}  // namespace gantry::pull_via_pop
