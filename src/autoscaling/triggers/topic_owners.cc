#include "triggers/topic_owners.h"

#include "base/sweep.h"
#include "triggers/source.h"

namespace gantry::triggers {

TopicOwners::Verdict TopicOwners::update(std::size_t trigger, const std::string& topic, Reading reading,
                                         TimePoint now) {
  const auto key = std::pair(trigger, topic);
  sweep_before_insert(topics_, key, [now](const Topic& old) { return now - old.read_at > kKeptFor; });
  Topic& known = topics_[key];
  known.read_at = now;
  const auto note = [now](std::optional<TimePoint>& since, bool holds) {
    since = holds ? std::optional(since.value_or(now)) : std::nullopt;
  };
  note(known.shared_since, reading.has_members && reading.has_replicas);
  note(known.alone_since, reading.has_members && !reading.has_replicas);
  const bool was_foreign = known.foreign_at && now - *known.foreign_at < kKeptFor;
  if (was_foreign || (known.alone_since && now - *known.alone_since >= reading.patience)) {
    if (reading.has_members) known.foreign_at = now;
    known.is_own = false;
    return {.is_foreign = true};
  }
  if (!reading.has_members) {
    known.is_own |= !reading.has_replicas;
    return {.needs_replica = true};
  }
  // A workload that never stops never finds the owner out, so the hold ends after an hour.
  return {.needs_replica = known.shared_since && (known.is_own || now - *known.shared_since < kHoldForEvidence)};
}

}  // namespace gantry::triggers
