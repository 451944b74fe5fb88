#include "scaler/arithmetic.h"

#include <cmath>

#include "base/words.h"
#include "scaling/proposal.h"

namespace gantry::scaler {

std::optional<std::int32_t> replicas_for(const scaling::MetricSpec& spec, const scaling::MetricReading* reading) {
  if (reading == nullptr || !reading->value) return std::nullopt;
  const scaling::MetricSpec average{spec.name, scaling::TargetType::average_value, spec.target};
  const auto proposal = scaling::propose_replicas(average, *reading->value, {}, {});
  return proposal ? std::optional(proposal->replicas) : std::nullopt;
}

std::string arithmetic_of(const scaling::MetricSpec& spec, const scaling::MetricReading* reading) {
  const auto replicas = replicas_for(spec, reading);
  if (!replicas) return spec.name + " is unknown";
  constexpr double kThousandths = 1'000;  // the HPA's precision
  const std::string why = reading->why_short.empty() ? "" : fmt::format(" ({})", reading->why_short);
  // A delay target's value is no lag, only the number that makes the HPA arrive at its size.
  const bool sized = !reading->sizing.empty() && reading->measured && *reading->measured != *reading->value;
  const std::string name = sized ? fmt::format("{} {}, reported as", spec.name, *reading->measured) : spec.name;
  return fmt::format("{} {}{} / {} per replica = {}", name, std::round(*reading->value * kThousandths) / kThousandths,
                     why, spec.target, plural(*replicas, "replica"));
}

std::vector<const TriggerRecord*> polled_triggers(const ScaledObjects& objects, const std::string& namespace_name,
                                                  const std::string& name, std::int64_t now_ms) {
  std::vector<const TriggerRecord*> found;
  const auto& records = objects.records();
  for (auto it = records.lower_bound({namespace_name, name, std::string()}); it != records.end(); ++it) {
    const TriggerRecord& record = it->second;
    if (record.namespace_ != namespace_name || record.name != name) break;
    if (state_of(record, now_ms) != TriggerState::not_asked) found.push_back(&record);
    if (found.size() == ScaledObjects::kSiblingsMax) break;
  }
  return found;
}

}  // namespace gantry::scaler
