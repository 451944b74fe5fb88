// Decides how one consumer is served while its group switches between pull and POP. Times are milliseconds on a
// monotonic clock, unless they say otherwise.
//
// A client keeps its offsets for as long as it has a queue, and never lowers them. So it must drop all queues between
// the two modes. A switch orders that for the whole group. A consumer that missed it, or that comes from a proxy in the
// other mode, is evicted by itself.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "queueing/mode_record.h"

namespace gantry::pull_via_pop {

class ModeFollower {
 public:
  // A client whose pulls all return within 100 ms has dropped its queues when it sends none for this long.
  static constexpr std::int64_t kQuietMs = 700;
  static constexpr std::int64_t kEvictionMaxMs = 10'000;  // A client that assigns its own queues never drops them.
  static constexpr std::int64_t kAbandonedMs = 60'000;  // The age of a record that is not worth the wait for its lease.

  explicit ModeFollower(bool is_pop) : is_pop_(is_pop) {}

  // A broker's record. Brokers can differ, so an older one is ignored.
  void on_record(queueing::ModeRecord record, std::int64_t now_ms, std::int64_t unix_ms);
  void on_pull(std::int64_t now_ms) {
    active_ms_ = now_ms;
    has_pulled_ = true;
  }
  // A pull whose offset belongs to the present mode. An evicted client can get its queues back from another connection,
  // so such a pull does not prolong the eviction.
  void on_current_pull(std::int64_t now_ms) {
    if (!evicted_ms_ || group_phase() != queueing::SwitchPhase::serving) on_pull(now_ms);
  }
  // Makes this consumer drain while the rest of the group is served. It lasts as long as a record that is not renewed.
  void hold(bool is_held, std::int64_t now_ms) { held_ms_ = is_held ? std::optional(now_ms) : std::nullopt; }
  // Sets the mode for as long as no record states one.
  void assume(bool is_pop) {
    if (!has_record()) is_pop_ = is_pop;
  }
  void evict(std::int64_t now_ms);
  // Ends a hold or an eviction when it is due. Returns false if the client has kept its queues all the while.
  bool advance(std::int64_t now_ms);

  const queueing::ModeRecord& record() const { return record_; }
  bool has_record() const { return record_.mode != queueing::GroupMode::unset; }
  bool is_pop() const { return is_pop_; }
  bool is_evicted() const { return evicted_ms_.has_value(); }
  queueing::SwitchPhase phase() const;
  // Whether the phase is that of the record, apart from a hold.
  bool follows_record() const { return group_phase() == record_.phase && !evicted_ms_; }
  bool has_released(std::int64_t now_ms) const {
    return phase() == queueing::SwitchPhase::releasing && now_ms - active_ms_ >= kQuietMs;
  }

 private:
  queueing::SwitchPhase group_phase() const { return is_undone_ ? queueing::SwitchPhase::serving : record_.phase; }

  queueing::ModeRecord record_;
  std::int64_t changed_ms_ = 0;  // Of the record.
  std::int64_t active_ms_ = 0;   // The last pull, or the start of the release if that is later.
  std::optional<std::int64_t> evicted_ms_, held_ms_;
  bool is_pop_;
  bool has_pulled_ = false;
  bool is_undone_ = false;
};

// The queues for which a client got a real offset before its group was switched to POP. A client that was paused during the
// release looks like one that has dropped its queues, but continues with those offsets.
class KeptQueues {
 public:
  static constexpr std::size_t kQueuesMax = 4'096;  // A real offset of a further one counts as a seek.
  // An application that assigns its own queues, or seeks whenever it gets one, must get its error in the end.
  static constexpr int kEvictionsMax = 3;

  void on_real_offset(const std::string& queue);
  // The client queries the offset of each queue that it takes.
  void on_taken_again(const std::string& queue) { queues_.erase(queue); }
  bool contains(const std::string& queue) const { return queues_.contains(queue); }
  // Whether another eviction is worth trying. If not, all queues are forgotten.
  bool take_eviction();

 private:
  std::set<std::string> queues_;
  int evictions_ = 0;
};

// What an unconverted consumer has received but not committed.
class Deliveries {
 public:
  static constexpr std::size_t kQueuesMax = 4'096;  // Further ones are not awaited.
  // Clients commit each of their queues every 5 s, so a queue without a request for longer has gone to another member.
  static constexpr std::int64_t kAssignedMs = 12'000;

  // `commit` is the one that a push consumer sends with its pulls.
  void on_pull(const std::string& queue, std::int64_t offset, std::optional<std::int64_t> commit, std::int64_t now_ms);
  // `end` is the offset after the last message of a response.
  void on_delivery(const std::string& queue, std::int64_t end);
  // Returns whether the offset is new.
  bool on_commit(const std::string& queue, std::int64_t offset, std::int64_t now_ms);
  void on_commit_failed(const std::string& queue);
  void clear() { queues_.clear(); }

  bool contains(const std::string& queue) const { return queues_.contains(queue); }
  std::int64_t uncommitted(std::int64_t now_ms) const;
  bool is_drained(std::int64_t now_ms) const { return uncommitted(now_ms) == 0; }

 private:
  struct Queue {
    std::int64_t delivered = -1, committed = -1, active_ms = 0;
  };

  std::map<std::string, Queue> queues_;
};

}  // namespace gantry::pull_via_pop
