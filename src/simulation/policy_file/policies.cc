#include "policy_file/policies.h"

#include <algorithm>

#include "autoscaler/scaled_object_spec.h"
#include "base/letter_case.h"
#include "kube/candidates.h"
#include "policy_file/objects.h"
#include "triggers/manifest_trigger.h"
#include "triggers/modelled_trigger.h"
#include "triggers/option_reader.h"

namespace gantry::policy_file {
namespace {

// Empty if the trigger does not measure consumer lag. The scaler's Service may have any name.
std::string lag_source_of(const kube::Trigger& trigger) {
  std::string source = trigger.type;
  if (source.starts_with("external")) {
    const bool has_group =
        trigger.metadata.contains("consumerGroup") || trigger.metadata.contains("consumerGroupFromEnv");
    if (trigger.source.empty() && !has_group) return "";
    source = triggers::external_definition(trigger.metadata).source;
  }
  return source == "rocketmq" || source == "kafka" ? source : "";
}

// Replaces what only a connection needs, so that the source still validates everything else.
triggers::TriggerDefinition offline_definition(const kube::Trigger& trigger) {
  triggers::TriggerDefinition definition = triggers::definition_of(trigger, {}, {});
  definition.source = lag_source_of(trigger);
  for (const char* key :
       {"sasl", "tls", "authMode", "credentials", "username", "password", "accessKey", "secretKey", "ca", "cert", "key",
        "keyPassword", "nameServers", "bootstrapServers", "topic", "topics", "consumerGroup"}) {
    definition.metadata.erase(key);
    definition.unresolved.erase(fmt::format("{}FromEnv", key));
  }
  definition.metadata[definition.source == "kafka" ? "bootstrapServers" : "nameServers"] = "unused.invalid:1";
  definition.metadata["topic"] = definition.metadata["consumerGroup"] = "simulated";
  return definition;
}

TriggerSubject subject_of(const kube::Trigger& trigger, const triggers::TriggerInfo& info) {
  const triggers::TriggerDefinition definition = triggers::definition_of(trigger, {}, {});
  triggers::OptionReader reader(definition);
  const bool is_kafka = lag_source_of(trigger) == "kafka";
  return {is_kafka,
          triggers::normal_addresses(reader.text(is_kafka ? "bootstrapServers" : "nameServers").value_or("")),
          is_kafka ? "" : reader.text("namespace").value_or(""),
          reader.text("consumerGroup").value_or(""),
          reader.list(definition.metadata.contains("topics") ? "topics" : "topic"),
          info.shared_queues,
          info.group_share};
}

class PolicyBuilder {
 public:
  PolicyBuilder(const kube::ScaledObject& object, const triggers::SourceTable& sources, std::vector<std::string>& notes)
      : object_(object), sources_(sources), notes_(notes) {}

  Result<FilePolicy> build() {
    for (std::size_t i = 0; i < object_.triggers.size(); ++i) {
      const kube::Trigger& trigger = object_.triggers[i];
      if (lag_source_of(trigger).empty()) {
        note(trigger.line, fmt::format("the {} trigger is not simulated", trigger.type));
        result_.other_triggers.push_back(trigger.source.empty() ? trigger.type : trigger.source);
      } else if (const auto added = add_trigger(trigger, i); !added) {
        return std::unexpected(added.error());
      }
    }
    for (std::size_t i = 0; i < object_.hpa_metrics.size(); ++i) {
      if (const auto added = add_metric(object_.hpa_metrics[i], i); !added) return std::unexpected(added.error());
    }
    if (specs_.empty()) return std::move(result_);
    auto spec = autoscaler::spec_of(object_, std::move(specs_));
    if (!spec) return std::unexpected(spec.error());
    if (spec->plain_hpa) spec->polling_interval_ms = spec->hpa_sync_period_ms;
    result_.policy.name = object_.metadata.name;
    result_.policy.spec = std::move(*spec);
    result_.line = object_.line;
    result_.namespace_name = object_.metadata.namespace_;
    const auto& annotations = object_.metadata.annotations;
    if (const auto cpu = annotations.find("gantry/cpu-request"); cpu != annotations.end())
      result_.cpu_request = cpu->second;
    return std::move(result_);
  }

 private:
  void note(int line, std::string_view text) { notes_.push_back(fmt::format("{}:{}: {}", object_.file, line, text)); }

  Result<void> add_trigger(const kube::Trigger& trigger, std::size_t position) {
    triggers::TriggerDefinition definition = offline_definition(trigger);
    definition.target_in_hpa = object_.is_hpa();
    auto info = sources_.describe(definition);
    if (!definition.unresolved.empty()) {
      const triggers::OptionProblem problem{*definition.unresolved.begin(),
                                            "a simulation has no environment; write the value itself"};
      info = std::unexpected(std::vector{problem});
    }
    if (!info) return std::unexpected(yaml::to_error(triggers::locate(info.error(), trigger, position, object_.file)));

    result_.policy.triggers.push_back(triggers::modelled_trigger(definition, *info, trigger.type == "external-push"));
    if (definition.metadata.contains("commitIntervalSeconds")) {
      result_.policy.commit_interval_ms = std::max<std::int64_t>(result_.policy.commit_interval_ms,
                                                                 std::llround(info->delay.commit_interval_s * 1'000));
    }
    const bool by_value = trigger.metric_type == kube::Trigger::MetricType::value;
    for (scaling::MetricSpec& metric : info->metrics) {
      if (by_value) metric.target_type = scaling::TargetType::value;
    }
    if (specs_.empty()) {
      result_.supports_delay_target = trigger.type.starts_with("external") && !by_value && !object_.is_hpa();
      result_.reads_kafka = definition.source == "kafka";
    }
    specs_.push_back({fmt::format("s{}", position), info->activation_threshold, info->metrics});
    result_.policy.shared_queues |= info->shared_queues;
    result_.positions.push_back(position);
    result_.subjects.push_back(subject_of(trigger, *info));
    return {};
  }

  Result<void> add_metric(const kube::HpaMetric& metric, std::size_t position) {
    const bool named_lag = contains_in_any_case(metric.name, "lag");
    if (metric.is_resource() || (!named_lag && object_.hpa_metrics.size() > 1)) {
      note(metric.line, fmt::format("the metric {} is not simulated", metric.name));
      result_.other_triggers.push_back(metric.name);
      return {};
    }
    const bool in_seconds = metric.name.ends_with("seconds");
    if (!named_lag) note(metric.line, fmt::format("the metric {} is simulated as the group's lag", metric.name));
    const auto defined = std::ranges::find(object_.gantry.metrics, metric.name, &kube::Trigger::name);
    const bool has_options = defined != object_.gantry.metrics.end() && !lag_source_of(*defined).empty();
    kube::Trigger plain;
    plain.type = triggers::kDefaultSource;
    if (auto added = add_trigger(has_options ? *defined : plain, position); !added) return added;
    const bool by_value = metric.target_type == kube::HpaMetric::Target::value;
    specs_.back().metrics = {
        {metric.name, by_value ? scaling::TargetType::value : scaling::TargetType::average_value, metric.target}};
    result_.policy.triggers.back().reports_lag = !in_seconds;
    return {};
  }

  const kube::ScaledObject& object_;
  const triggers::SourceTable& sources_;
  std::vector<std::string>& notes_;
  std::vector<scaling::TriggerSpec> specs_;
  FilePolicy result_;
};

}  // namespace

Result<PolicyFile> read_any_policies(std::string_view text, const std::string& file,
                                     const triggers::SourceTable& sources, std::optional<std::int64_t> sync_period_ms) {
  auto objects = read_objects(text, file);
  if (!objects) return std::unexpected(objects.error());
  return policies_of(std::move(*objects), file, sources, sync_period_ms);
}

Result<PolicyFile> policies_of(Objects objects, const std::string& file, const triggers::SourceTable& sources,
                               std::optional<std::int64_t> sync_period_ms) {
  if (!objects.problems.empty()) return std::unexpected(yaml::to_error(objects.problems));
  kube::Manifest& manifest = objects.manifest;
  PolicyFile result;
  result.notes = manifest.notes;
  for (kube::ScaledObject& object : manifest.scaled_objects) {
    if (sync_period_ms) object.gantry.hpa_sync_period_ms = sync_period_ms;
    auto built = PolicyBuilder(object, sources, result.notes).build();
    if (!built) return std::unexpected(built.error());
    if (built->positions.empty()) continue;
    if (!sync_period_ms && object.gantry.hpa_sync_period_ms)
      result.notes.push_back(
          fmt::format("{}:{}: using gantry/hpa-sync-period; for a cluster, pass --sync-period 15s", file, object.line));
    for (const kube::Deployment& target : manifest.deployments) {
      if (kube::is_target_of(target, object)) built->policy.manifest_replicas = target.replicas;
    }
    result.policies.push_back(std::move(*built));
  }
  return result;
}

Result<PolicyFile> read_policies(std::string_view text, const std::string& file, const triggers::SourceTable& sources,
                                 std::optional<std::int64_t> sync_period_ms) {
  auto read = read_any_policies(text, file, sources, sync_period_ms);
  if (!read || !read->policies.empty()) return read;
  return fail(Errc::invalid_argument,
              "{}: expected a ScaledObject with a RocketMQ or Kafka trigger, or an HPA on a lag metric", file);
}

}  // namespace gantry::policy_file
