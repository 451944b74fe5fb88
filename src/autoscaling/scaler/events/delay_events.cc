#include "scaler/events/delay_events.h"

#include <algorithm>
#include <iterator>

#include "triggers/delay_report.h"

namespace gantry::scaler {

void DelayEvents::observe(const TriggerRecord& record, const TriggerHealth::Redact& redact) {
  const auto status = record.delay();
  if (!status || !triggers::is_missed(*status)) return;
  target_.observe(record, status->missed ? EventReason::delay_target_missed : EventReason::delay_target_met,
                  scaling::to_string(status->cause), [&] { return redact(triggers::delay_summary(*status)); });
  const bool match = status->member_warning.empty();
  members_.observe(record, match ? EventReason::members_match : EventReason::members_mismatch, {}, [&] {
    return match ? std::string("the group's members match the replicas") : redact(status->member_warning);
  });
}

std::vector<ObjectEvent> DelayEvents::take_due(const Replicas& replicas, std::int64_t now_ms) {
  std::vector<ObjectEvent> events = target_.take_due(replicas, now_ms);
  std::ranges::move(members_.take_due(replicas, now_ms), std::back_inserter(events));
  return events;
}

}  // namespace gantry::scaler
