#include "triggers/visits.h"

#include <algorithm>

#include "base/checksum.h"

namespace gantry::triggers {

bool Visits::update(bool is_active, std::string_view group, Duration period, Duration now) {
  // A pod must start and join within this time and the cooldown.
  const Duration length = std::clamp<Duration>(period / 10, std::chrono::seconds(10), std::chrono::minutes(10));
  // A workload that has just been active, or has just been deployed, does not need a visit yet.
  const Duration rest = std::min<Duration>(period / 4, std::chrono::minutes(20));
  if (now < read_at_ - length) *this = Visits();  // The clock was set back.
  read_at_ = now;
  if (is_active) {
    idle_since_.reset();
  } else if (!idle_since_) {
    idle_since_ = now;
  }
  const Duration due_at = now - (now + Duration(crc32(group))) % period;
  // A visit that is due begins at the next reading, however late that comes, unless the workload has run since.
  const bool is_owed = idle_since_ && *idle_since_ < due_at + length && began_at_ < due_at;
  if (is_owed && now - *idle_since_ >= rest) began_at_ = now;
  return began_at_ && now - *began_at_ < length;
}

}  // namespace gantry::triggers
