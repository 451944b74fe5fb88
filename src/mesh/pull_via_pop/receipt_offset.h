// The virtual offset of an orderly message is also its receipt: it holds the POP's time and the low bits of the real
// offset. A consumer states that offset in its pulls and commits, so any proxy can renew or acknowledge the message.
// Brokers ignore a receipt whose message has been delivered again since.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "pull_via_pop/virtual_offset.h"

namespace gantry::pull_via_pop {

inline constexpr std::int64_t kReceiptOffsetMin = kOrderlyBit + 2 * kVirtualOffsetMin;  // Above every first offset.
inline constexpr std::int64_t kOffsetsPerPop = std::int64_t{1} << 18;

constexpr bool is_receipt(std::int64_t offset) { return offset >= kReceiptOffsetMin && offset < kVirtualOffsetMax; }
constexpr std::int64_t pop_time_ms_of(std::int64_t offset) { return (offset - kReceiptOffsetMin) / kOffsetsPerPop; }

// Never below `lowest`. If the broker's clock has gone back, the offset has a later time, and the broker ignores it.
constexpr std::int64_t receipt_offset(std::int64_t pop_time_ms, std::int64_t real_offset, std::int64_t lowest) {
  const std::int64_t valid_ms = std::clamp<std::int64_t>(pop_time_ms, 0, pop_time_ms_of(kVirtualOffsetMax));
  const std::int64_t time_ms = std::max(valid_ms, pop_time_ms_of(lowest));
  const std::int64_t offset = kReceiptOffsetMin + time_ms * kOffsetsPerPop + (real_offset & (kOffsetsPerPop - 1));
  return offset < lowest ? offset + kOffsetsPerPop : offset;
}

// Empty if the group, whose offset on the broker is `committed`, has moved on from the message.
constexpr std::optional<std::int64_t> real_offset_of(std::int64_t offset, std::int64_t committed) {
  constexpr std::int64_t kFilteredMax = 1'024;  // One POP on Apache's broker skips up to 800 messages.
  if (committed < 0 || is_virtual(committed)) return std::nullopt;
  const std::int64_t ahead = (offset - committed) & (kOffsetsPerPop - 1);
  return ahead <= kFilteredMax ? std::optional(committed + ahead) : std::nullopt;
}

}  // namespace gantry::pull_via_pop
