// The record on the brokers that says whether the proxies convert a group, and how far a switch has come. `gantry group
// switch` writes it, as does a proxy at a group's first conversion. Every proxy follows it.
//
// It is stored as the group's offset in an unused queue of its retry topic. A consumer's own permissions therefore
// suffice to read it, slaves copy it, and it is deleted with the group. The highest value on any broker applies.
#pragma once

#include <cstdint>

namespace gantry::queueing {

inline constexpr std::int32_t kModeQueueId = 1'023;
inline constexpr std::int32_t kTermsQueueId = 1'022;  // GroupTerms are stored in the same way.
constexpr bool is_record_queue(std::int32_t queue_id) { return queue_id == kModeQueueId || queue_id == kTermsQueueId; }

// A GET_CONSUMER_RUNNING_INFO with this field makes a proxy read the record. Its response has a property of this name,
// with the value "RECORD MODE STATE": the record that it follows, "pull" or "pop", and "settled" or "busy".
inline constexpr char kSwitchField[] = "gantrySwitch";
// A switch whose record is not renewed for this long is undone.
inline constexpr std::int64_t kSwitchLeaseMs = 10'000;

enum class GroupMode : std::uint8_t { unset, pull, pop };  // Unset: the group has never been converted.

enum class SwitchPhase : std::uint8_t {
  serving,
  draining,   // Nothing is delivered, and the consumers commit what they hold.
  releasing,  // The consumers drop their queues, and with them their offsets.
};

struct ModeRecord {
  std::int64_t written_ms = 0;        // Unix time. It only grows.
  GroupMode mode = GroupMode::unset;  // During a switch, the old one.
  SwitchPhase phase = SwitchPhase::serving;

  constexpr std::int64_t encode() const {
    return written_ms * 16 + static_cast<std::int64_t>(phase) * 4 + static_cast<std::int64_t>(mode);
  }
  // A value that no record encodes to gives the empty record.
  static constexpr ModeRecord decode(std::int64_t value) {
    if (value < 0 || value % 4 == 3 || value / 4 % 4 == 3) return {};
    return {value / 16, static_cast<GroupMode>(value % 4), static_cast<SwitchPhase>(value / 4 % 4)};
  }
  bool operator==(const ModeRecord&) const = default;
};

// Whether the consumers that lock no queues need the order within each queue.
enum class DeclaredOrder : std::uint8_t { unset, unordered, ordered };

// Which objections to a consumer do not count (pull_via_pop/conversion_check.h).
enum class Waiver : std::uint8_t {
  inherited,  // The group was converted without the check, so it already shares its queues.
  none,
  forced,  // All of them.
};

// How a converted group is served. They are written before the record that says POP.
struct GroupTerms {
  std::int64_t written_ms = 0;  // Unix time. It only grows.
  DeclaredOrder order = DeclaredOrder::unset;
  Waiver waiver = Waiver::inherited;

  constexpr std::int64_t encode() const {
    return written_ms * 16 + static_cast<std::int64_t>(waiver) * 4 + static_cast<std::int64_t>(order);
  }
  // A value that no terms encode to gives the empty ones.
  static constexpr GroupTerms decode(std::int64_t value) {
    if (value < 0 || value % 4 == 3 || value / 4 % 4 == 3) return {};
    return {value / 16, static_cast<DeclaredOrder>(value % 4), static_cast<Waiver>(value / 4 % 4)};
  }
  bool operator==(const GroupTerms&) const = default;
};

}  // namespace gantry::queueing
