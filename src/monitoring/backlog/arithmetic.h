// The arithmetic of lag: from what brokers say about a queue to what it means. Pure, so that every rule is a row of a
// table in a test.
//
//   lag  = max(0, brokerOffset - max(consumerOffset, minOffset)): messages that expired are not waiting for anybody
//   age  = the delay that the broker computes; when the group has never committed (it is then the age of offset -1) or
//          stands below the minimum (that message is gone), the age of the oldest message that is left
//   a group that has never committed stands where the policy says: at the minimum (earliest) or at the end (latest)
//   a group that stands beyond the end of a queue that holds messages: its lag is unknown. The log was replaced or cut, and
//   brokers let the next consumer begin at the end, past messages that nobody saw; only people know whether that is right
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "backlog/reading.h"

namespace gantry::lag {

// Where a group that has never committed in a queue will begin.
enum class OffsetResetPolicy { earliest, latest };

// What a scan of the messages found in a queue's backlog (backlog_scanner.h).
struct ScannedBacklog {
  std::int64_t lag = 0;    // Messages that match the filter.
  std::int64_t ready = 0;  // Of these: not fetched.
  std::optional<std::int64_t> oldest_age_ms;
  std::string estimate;  // Why the figures are approximate. Empty if they are exact.
  std::int64_t unconfirmed = 0;     // Of the lag: in the part that has not been scanned.
  bool is_age_unconfirmed = false;  // The oldest message whose age is known may not match.
};

// What was read of one queue. Empty: not read.
struct QueueFacts {
  std::string broker;
  std::int32_t queue_id = 0;
  std::optional<std::int64_t> broker_offset;    // 208 brokerOffset
  std::optional<std::int64_t> consumer_offset;  // 208 consumerOffset: 0 also stands for "never committed"
  std::optional<std::int64_t> pull_offset;      // 208 pullOffset
  std::optional<std::int64_t> min_offset;       // 202 minOffset
  std::optional<std::int64_t> max_offset;       // 202 maxOffset
  std::optional<std::int64_t> delay_ms;         // 303 delayTime
  std::optional<std::int64_t> min_time_ms;      // 303 minTimeStamp: when the oldest message that is left was stored
  std::optional<bool> committed;                // 14 with setZeroIfNotFound=false, asked when must_ask_committed()
  std::optional<std::int64_t> pop_in_flight;    // said by our own broker only
  std::optional<std::int64_t> pop_ready;
  std::optional<std::int64_t> consumer_offset_before;  // 208 consumerOffset of the attempt before, in the same reading
  bool pop = false;                                    // the group consumes by POP
  // What nobody asked for is no unknown.
  bool age_asked = true;
  bool in_flight_asked = true;
  std::optional<ScannedBacklog> scanned{};
};

// Whether 208's offset of 0 must be told apart from "never committed" before the facts mean anything, or the offset is
// missing there.
bool must_ask_committed(const QueueFacts& facts);

// Whether the group stands beyond the end of the queue, and not because the end and the offset were read at different
// instants: in a log that only grows, an offset that was committed before the end was read is not beyond it.
bool stands_beyond_end(const QueueFacts& facts);

// Whether the facts contradict each other because something moved between the answers. They are worth reading again;
// when that does not help, read_queue() clamps.
bool is_racing(const QueueFacts& facts);

// Reasons for empty members are appended to `unknown`, the first of a kind only.
QueueReading read_queue(const QueueFacts& facts, OffsetResetPolicy policy, Reasons& unknown);

// Fills the sums of `reading` from its queues. `complete` is false when queues are missing because their broker did not
// answer: then no sum is known.
void sum_up(LagReading& reading, bool complete);

// The reading as if the topic had only the queues that were read. It keeps its gaps.
LagReading known_part_of(const LagReading& reading);

// Whether some queue has had a message, and the group has committed in none of those.
bool has_never_committed(const std::vector<QueueReading>& queues);

// Marks a summed reading as an estimate, because `broker` was read through a slave. A lag of 0 becomes unknown: the
// master may hold messages that were never replicated.
void mark_read_from_slave(LagReading& reading, const std::string& broker);

// The same, because name servers list different masters of `broker`, and the one that was read may be the former.
void mark_disputed_master(LagReading& reading, const std::string& broker);

// Removes everything that was derived from committed offsets, which a broadcasting group does not have.
void mark_broadcasting(LagReading& reading);

}  // namespace gantry::lag
