#include "scaler/arithmetic.h"

#include <cmath>

#include "base/words.h"
#include "scaling/proposal.h"
#include "triggers/delay_report.h"
#include "triggers/formula.h"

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

std::string headline_of(const TriggerRecord& record, const ObjectReplicas& replicas) {
  if (record.id.empty()) {
    return replicas.paused
               ? "KEDA has paused scaling, so nothing is measured."
               : "This ScaledObject names the scaler, but KEDA does not poll it, so it is not scaled by lag.";
  }
  if (record.observed && !replicas.observed.empty() && record.last_error.empty()) return replicas.observed;
  if (!record.last_error.empty()) {
    const char* effect = replicas.fallback ? "KEDA uses the fallback" : "the workload is not scaled in";
    return fmt::format("The trigger {}, so {}.", record.invalid ? "is invalid" : "cannot be read",
                       record.observed ? "nothing is predicted" : effect);
  }
  if (replicas.paused) return "KEDA has paused scaling.";
  if (record.missing) return "The lag is only a lower bound, so the workload can grow, but is not scaled in.";
  if (const auto delay = record.delay()) return triggers::delay_headline(*delay);
  const auto measured = record.measured_of(record.main_metric());
  if (!measured) return "The trigger has not been read yet.";
  std::string state = fmt::format("The value is {:.6g}", *measured);
  if (record.main_metric() == triggers::kLagMetric)
    state = fmt::format("{} {}", plural(std::llround(*measured), "message"), *measured == 1 ? "waits" : "wait");
  if (!replicas.formula.empty()) {
    state += ", and KEDA's formula turns that into replicas.";
    const bool needs_visits = replicas.lacks_visits && !record.consumer_group.empty();
    return needs_visits ? fmt::format("{} {}", state, triggers::kNoVisitUnderFormula) : state;
  }
  std::int32_t wanted = 0;
  for (const scaling::MetricSpec& spec : record.metrics)
    wanted = std::max(wanted, replicas_for(spec, record.find(spec.name)).value_or(0));
  return fmt::format("{}, so the trigger asks for {}.", state, plural(wanted, "replica"));
}

std::vector<const TriggerRecord*> polled_triggers(const ScaledObjects& objects, const std::string& namespace_name,
                                                  const std::string& name, std::int64_t now_ms, bool observed) {
  std::vector<const TriggerRecord*> found;
  const auto& records = objects.records();
  for (auto it = records.lower_bound({namespace_name, name, std::string()}); it != records.end(); ++it) {
    const TriggerRecord& record = it->second;
    if (record.namespace_ != namespace_name || record.name != name) break;
    if (record.observed == observed && state_of(record, now_ms) != TriggerState::not_asked) found.push_back(&record);
    if (found.size() == ScaledObjects::kSiblingsMax) break;
  }
  return found;
}

}  // namespace gantry::scaler
