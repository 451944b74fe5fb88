#include "scaler/observe/observed_object.h"

#include <fmt/ranges.h>

#include "autoscaler/scaled_object_spec.h"
#include "triggers/manifest_trigger.h"
#include "triggers/modelled_trigger.h"

namespace gantry::scaler {
namespace {

triggers::OptionProblem unresolved_option(const std::string& key) {
  const std::string name = key.substr(0, key.rfind("FromEnv"));
  const bool is_secret = name == "accessKey" || name == "secretKey" || triggers::is_authentication_parameter(name);
  return {key, fmt::format("only KEDA reads the workload's environment; {}",
                           is_secret ? "use the option credentials, with a name from the chart value credentials"
                                     : "write the value itself")};
}

Result<void> read_triggers(ObservedObject& observed, const triggers::SourceTable& sources) {
  const kube::ScaledObject& object = observed.object;
  std::vector<kube::Trigger> served;
  std::vector<scaling::TriggerSpec> specs;
  for (std::size_t i = 0; i < object.triggers.size(); ++i) {
    const kube::Trigger& trigger = object.triggers[i];
    if (!trigger.type.starts_with("external") || trigger.source.empty()) {
      observed.skipped.push_back(trigger.type);
      continue;
    }
    triggers::TriggerDefinition definition = triggers::definition_of(trigger, {}, {});
    definition.object_namespace = object.metadata.namespace_;
    auto info = sources.describe(definition);
    if (!definition.unresolved.empty())
      info = std::unexpected(std::vector{unresolved_option(*definition.unresolved.begin())});
    if (!info) return std::unexpected(yaml::to_error(triggers::locate(info.error(), trigger, i, object.file)));
    if (trigger.metric_type == kube::Trigger::MetricType::value) {
      for (scaling::MetricSpec& metric : info->metrics) metric.target_type = scaling::TargetType::value;
    }
    const bool measures_lag = !info->consumer_group.empty();
    specs.push_back({fmt::format("s{}", i), info->activation_threshold, info->metrics});
    observed.policy.triggers.push_back({measures_lag, info->group_share});
    observed.policy.policy.triggers.push_back(
        triggers::modelled_trigger(definition, *info, measures_lag && trigger.type == "external-push"));
    served.push_back(trigger);
  }
  if (served.empty()) {
    return fail(Errc::invalid_argument, "{}:{}: expected a trigger of this scaler in {}", object.file, object.line,
                object.metadata.name);
  }
  observed.object.triggers = std::move(served);
  auto spec = autoscaler::spec_of(object, std::move(specs));
  if (!spec) return std::unexpected(spec.error());
  observed.policy.policy.spec = std::move(*spec);
  return {};
}

}  // namespace

std::string ObservedObject::fingerprint() const {
  const scaling::ScaledObjectSpec& spec = policy.policy.spec;
  std::string text = fmt::format("{} {} {} {} {} {}", object.scale_target_ref.name, spec.min_replica_count,
                                 spec.max_replica_count, spec.cooldown_period_ms, spec.scale_up.stabilization_window_s,
                                 spec.scale_down.stabilization_window_s);
  for (const kube::Trigger& trigger : object.triggers) text += fmt::format(" {} {}", trigger.type, trigger.metadata);
  return fmt::format("{}/{} {:x}", object.metadata.namespace_, object.metadata.name, std::hash<std::string>()(text));
}

std::vector<ObservedObject> to_observed(const std::vector<ObservedEntry>& entries,
                                        const triggers::SourceTable& sources) {
  std::vector<ObservedObject> all;
  std::set<std::pair<std::string, std::string>> names;
  for (const auto& [object, error] : entries) {
    ObservedObject& observed = all.emplace_back(ObservedObject{.object = object, .error = error});
    if (!error.empty()) continue;
    if (const auto read = read_triggers(observed, sources); !read) {
      observed.error = read.error().message;
    } else if (!names.emplace(object.metadata.namespace_, object.metadata.name).second) {
      observed.error = fmt::format("{}:{}: {} is observed twice", object.file, object.line, object.metadata.name);
    }
  }
  return all;
}

}  // namespace gantry::scaler
