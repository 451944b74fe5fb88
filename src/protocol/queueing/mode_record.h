// The record on the brokers that says whether the proxies convert a switchable group, and how far a switch has come.
// `gantry group switch` writes it, and the proxies read it.
//
// It is stored as the group's offset in an unused queue of its retry topic. A consumer's own permissions therefore
// suffice to read it, slaves copy it, and it is deleted with the group. The highest value on any broker applies.
#pragma once

#include <cstdint>

namespace gantry::queueing {

inline constexpr std::int32_t kModeQueueId = 1'023;
// A GET_CONSUMER_RUNNING_INFO with this field makes a proxy read the record. Its response has a property of this name,
// with the value "RECORD MODE STATE": the record that it follows, "pull" or "pop", and "settled" or "busy".
inline constexpr char kSwitchField[] = "gantrySwitch";
// A switch whose record is not renewed for this long is undone.
inline constexpr std::int64_t kSwitchLeaseMs = 10'000;

enum class GroupMode : std::uint8_t { unset, pull, pop };  // Unset: the flags of each proxy decide.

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

}  // namespace gantry::queueing
