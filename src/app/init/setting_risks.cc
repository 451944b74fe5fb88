#include "init/setting_risks.h"

#include <algorithm>

#include "autoscaler/scaled_object_spec.h"
#include "base/words.h"
#include "init/scale_in_window.h"
#include "scaling/fallback.h"
#include "scaling/policies.h"
#include "triggers/formula.h"
#include "triggers/option_reader.h"

namespace gantry::init {
namespace {

// The parts of the target that these waits may take. The rest is needed to start the replicas and to catch up.
constexpr double kScaleUpWindowShareMax = 0.25;
constexpr double kPollingShareMax = 0.5;

// The size that the HPA can reach from its minimum in this time.
std::int32_t replicas_within(const scaling::ScaledObjectSpec& spec, double seconds) {
  std::vector<scaling::ScaleEvent> events;
  std::int32_t replicas = spec.hpa_min_replicas();
  const auto end_ms = static_cast<std::int64_t>(seconds * 1'000);
  for (std::int64_t at_ms = 0; at_ms < end_ms && replicas < spec.max_replica_count; at_ms += spec.hpa_sync_period_ms) {
    const std::int32_t next = scaling::scale_up_limit(spec.scale_up, events, replicas, at_ms);
    if (next > replicas) scaling::record_scale_event(spec, events, replicas, next, at_ms);
    replicas = next;
  }
  return std::min(replicas, spec.max_replica_count);
}

void add_scale_up_risks(const scaling::ScaledObjectSpec& spec, double target_s, SettingRisks& risks) {
  const scaling::ScalingRules& rules = spec.scale_up;
  if (rules.select_policy == scaling::SelectPolicy::disabled) {
    risks.push_back({"scaleUp.selectPolicy", "the HPA never adds a replica", "remove it"});
    return;
  }
  if (rules.stabilization_window_s > kScaleUpWindowShareMax * target_s) {
    risks.push_back({"scaleUp.stabilizationWindowSeconds",
                     fmt::format("each scale-out waits {} s, so a rise in the load can miss the target of {} s",
                                 rules.stabilization_window_s, target_s),
                     "set it to 0"});
  }
  scaling::ScaledObjectSpec by_default = spec;
  by_default.scale_up = scaling::default_scale_up();
  const std::int32_t reached = replicas_within(spec, target_s);
  if (const std::int32_t usual = replicas_within(by_default, target_s); reached < usual) {
    risks.push_back({"scaleUp.policies",
                     fmt::format("within the target of {} s, the workload can grow from {} to only {} instead of {}",
                                 target_s, spec.hpa_min_replicas(), plural(reached, "replica"), usual),
                     "remove them and selectPolicy, unless the load rises that slowly"});
  }
  if (rules.tolerance > spec.tolerance) {
    risks.push_back({"scaleUp.tolerance",
                     fmt::format("the HPA ignores a scale-out of up to {:.0f} %, so a backlog must grow first",
                                 100 * *rules.tolerance),
                     "remove it"});
  }
}

void add_pause_risks(const scaling::PauseSpec& pause, SettingRisks& risks) {
  const auto add = [&](const std::string& annotation) {
    risks.push_back({"autoscaling.keda.sh/" + annotation, "a backlog adds no replica", "remove the annotation"});
  };
  if (pause.paused) add("paused");
  if (pause.paused_replicas) add("paused-replicas");
  if (pause.scale_out_paused) add("paused-scale-out");
}

void add_polling_risk(const kube::ScaledObject& object, const kube::Trigger& trigger, double target_s,
                      SettingRisks& risks) {
  const bool starts_by_poll = idle_replicas(object) == 0 && trigger.type != "external-push";
  const double longest_s = std::max(1.0, kPollingShareMax * target_s);
  if (object.is_hpa() || object.polling_interval_s <= longest_s) return;
  if (!starts_by_poll && !trigger.use_cached_metrics) return;
  risks.push_back({"pollingInterval",
                   fmt::format("{} waits up to {} s for KEDA's next poll, and the target is {} s",
                               starts_by_poll ? "a start from zero" : "with useCachedMetrics, a scale-out",
                               object.polling_interval_s, target_s),
                   fmt::format("set it to at most {}", static_cast<int>(longest_s))});
}

}  // namespace

std::int32_t idle_replicas(const kube::ScaledObject& object) {
  return object.idle_replica_count.value_or(object.min_replica_count.value_or(0));
}

SettingRisks risks_to_target(const kube::ScaledObject& object, const kube::Trigger& trigger,
                             const triggers::TriggerDefinition& definition) {
  triggers::OptionReader options(definition);
  const std::optional<double> target_s = options.number("targetDelaySeconds");
  if (!target_s) return {};
  // A spec needs a trigger, but only its other settings are read here.
  const scaling::TriggerSpec any_trigger{.name = "lag", .metrics = {{.name = "lag", .target = 1}}};
  const auto spec = autoscaler::spec_of(object, {any_trigger});
  if (!spec) return {{"spec", spec.error().message, "correct it, or the cluster rejects the object"}};

  SettingRisks risks;
  add_pause_risks(spec->pause, risks);
  add_scale_up_risks(*spec, *target_s, risks);
  add_polling_risk(object, trigger, *target_s, risks);
  if (spec->fallback && scaling::falls_back_to_zero(*spec->fallback)) {
    risks.push_back({"fallback.replicas", "it is 0, so the workload shrinks or stops while the lag is unknown",
                     "raise it, or remove fallback"});
  }
  const std::int64_t ignored = options.integer("activationLagThreshold", 0).value_or(0);
  if (ignored > 0 && idle_replicas(object) == 0) {
    risks.push_back(
        {"activationLagThreshold",
         fmt::format("at zero replicas, up to {} can wait without a time limit", plural(ignored, "message")),
         "remove it"});
  }
  return risks;
}

SettingRisks risks_of_window(const kube::ScaledObject& object) {
  const auto& scale_down = object.behavior.scale_down;
  if (!scale_down || scale_down->stabilization_window_s != 0) return {};
  std::vector<kube::Trigger> triggers = object.triggers;
  for (const kube::HpaMetric& metric : object.hpa_metrics) {
    const auto defined = std::ranges::find(object.gantry.metrics, metric.name, &kube::Trigger::name);
    triggers.push_back(defined == object.gantry.metrics.end() ? kube::Trigger() : *defined);
  }
  if (scaler_times_scale_in(triggers, object.fallback.has_value())) return {};
  return {{"scaleDown.stabilizationWindowSeconds",
           fmt::format("it is 0 beside {}, so one low value shrinks the workload at once",
                       object.fallback ? "a fallback" : "a trigger without a delay target"),
           "remove it"}};
}

SettingRisks risks_of_skipping(const triggers::TriggerDefinition& definition) {
  if (triggers::OptionReader(definition).boolean("scaleToZeroOnInvalidOffset") != true) return {};
  return {{"scaleToZeroOnInvalidOffset", "messages in a queue without a committed offset start no replica",
           "consumers that start at the end skip them; remove the option"}};
}

SettingRisks risks_without_visits(const kube::ScaledObject& object, const triggers::TriggerDefinition& definition) {
  const bool has_group = definition.source == "kafka" || definition.source == triggers::kDefaultSource;
  if (!object.formula || !has_group || idle_replicas(object) > 0) return {};
  if (triggers::OptionReader(definition).boolean("dailyVisit") == false) return {};
  const auto& [formula, target, activation] = *object.formula;
  if (triggers::activating_value(formula, target, activation, object.triggers.size())) return {};
  return {{"activationTarget", std::string(triggers::kNoVisitUnderFormula),
           "Kafka's offsets can expire, and new subscriptions stay unseen; remove it, or set the minimum to 1"}};
}

}  // namespace gantry::init
