#include "scaler/events/trigger_health.h"

#include <utility>

namespace gantry::scaler {

void TriggerHealth::observe(const TriggerRecord& record, const Redact& redact) {
  if (record.last_error.empty()) {
    observe(record, healthy_, {}, [] { return std::string("the trigger is read without errors"); });
  } else {
    observe(record, record.invalid ? EventReason::invalid_trigger : EventReason::reading_unknown, record.last_error,
            [&] { return redact(record.last_error); });
  }
}

void TriggerHealth::observe(const TriggerRecord& record, EventReason reason, std::string_view cause,
                            const std::function<std::string()>& describe) {
  const bool healthy = reason == healthy_;
  if (healthy && triggers_.empty()) return;
  ScaledObjects::Key key{record.namespace_, record.name, record.id};
  auto found = triggers_.find(key);
  if (found == triggers_.end()) {
    if (healthy || triggers_.size() >= ScaledObjects::kTriggersMax) return;
    found = triggers_.emplace(std::move(key), Tracked()).first;
    found->second.observed.reason = found->second.reported.reason = healthy_;
  }
  Tracked& trigger = found->second;
  const Status status{reason, std::hash<std::string_view>()(cause), record.asked_at_ms};
  const bool changed = reason != trigger.observed.reason || status.error_hash != trigger.observed.error_hash;
  if (healthy && !changed) return;
  // Redaction can read files, so the text of a lasting problem is renewed only when it is about to be repeated.
  if (changed || status.at_ms - trigger.reported.at_ms >= kRepeatAfterMs)
    trigger.message = fmt::format("{}: {}", record.label, describe());
  trigger.observed = status;
  trigger.pending = true;
}

std::optional<ObjectEvent> TriggerHealth::decide(const ScaledObjects::Key& key, Tracked& trigger,
                                                 const ObjectIdentity& object, std::int64_t now_ms) const {
  const Status& observed = trigger.observed;
  const bool recovered = observed.reason == healthy_;
  const bool edited = object != trigger.object;
  if (object.uid != trigger.object.uid) trigger.reported = {.reason = healthy_};
  if (observed.reason == trigger.reported.reason) {
    // An edit does not repeat the same error: KEDA can still send the old options just after they were fixed.
    const std::int64_t new_cause_ms = edited ? 0 : kNewCauseAfterMs;
    const bool same_cause = observed.error_hash == trigger.reported.error_hash;
    if (recovered || now_ms - trigger.reported.at_ms < (same_cause ? kRepeatAfterMs : new_cause_ms)) {
      trigger.pending = false;
      return std::nullopt;
    }
  }
  if (edited) {  // Whoever has just edited the object is waiting for the result.
    trigger.windows = {};
    trigger.object = object;
  }
  const std::int64_t window = now_ms / kWindowMs;
  if (std::exchange(trigger.windows.at(std::to_underlying(observed.reason)), window) == window) return std::nullopt;
  trigger.pending = false;
  trigger.reported = {observed.reason, observed.error_hash, now_ms};
  const auto& [namespace_name, name, id] = key;
  return ObjectEvent{.namespace_name = namespace_name,
                     .object_name = name,
                     .object_uid = object.uid,
                     .reason = observed.reason,
                     .occurrence = fmt::format("{} {} {}", object.generation, window, id),
                     .message = trigger.message,
                     .at_ms = now_ms};
}

std::vector<ObjectEvent> TriggerHealth::take_due(const Replicas& replicas, std::int64_t now_ms) {
  std::vector<ObjectEvent> events;
  for (auto& [key, trigger] : triggers_) {
    if (!trigger.pending) continue;
    const ObjectIdentity* object = replicas.identity(std::get<0>(key), std::get<1>(key));
    if (object == nullptr) {
      trigger.pending = now_ms - trigger.observed.at_ms < kObjectWaitMs;
    } else if (auto event = decide(key, trigger, *object, now_ms)) {
      events.push_back(std::move(*event));
    }
  }
  std::erase_if(triggers_, [this, now_ms](const auto& entry) {
    const Tracked& trigger = entry.second;
    const bool settled = !trigger.pending && trigger.observed.reason == healthy_;
    return now_ms - std::max(trigger.observed.at_ms, trigger.reported.at_ms) > (settled ? kWindowMs : kForgetAfterMs);
  });
  return events;
}

}  // namespace gantry::scaler
