#include "up/inputs.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>

#include "kube/environment.h"
#include "kube/scalar.h"
#include "triggers/manifest_trigger.h"
#include "up/cluster_kind.h"

namespace gantry::up {
namespace {

using scaling::TargetType;
using MetricTarget = kube::HpaMetric::Target;

std::string value_or_empty(const kube::StringMap& map, const std::string& key) {
  const auto found = map.find(key);
  return found == map.end() ? "" : found->second;
}

// Returns the addresses that the definition had, and replaces them if there is a replacement.
std::string exchange_addresses(triggers::TriggerDefinition& definition, const ClusterKind& kind,
                               const std::optional<std::string>& replacement) {
  const std::string option(kind.option);
  const std::string from_env = option + "FromEnv";
  std::string named = value_or_empty(definition.metadata, option);
  if (named.empty()) named = value_or_empty(definition.metadata, from_env);
  if (named.empty()) named = value_or_empty(definition.authentication, option);
  if (!replacement) return named;
  definition.metadata[option] = *replacement;
  definition.metadata.erase(from_env);
  definition.unresolved.erase(from_env);
  definition.authentication.erase(option);
  return named;
}

// The trigger behind the metrics API's built-in names SOURCE-lag and SOURCE-lag-seconds.
std::optional<kube::Trigger> built_in_trigger(const kube::HpaMetric& metric) {
  for (const ClusterKind& kind : {kRocketmq, kKafka}) {
    const std::string source(kind.source);
    if (metric.name != source + "-lag" && metric.name != source + "-lag-seconds") continue;
    kube::Trigger trigger;
    trigger.type = trigger.source = source;
    trigger.line = trigger.metadata_line = metric.line;
    return trigger;
  }
  return std::nullopt;
}

class InputPlanner {
 public:
  InputPlanner(const kube::Manifest& manifest, const Options& options, const kube::ObjectMeta& owner, std::string file,
               const kube::PodTemplate& pod, const std::string& env_container)
      : manifest_(manifest), options_(options), owner_(owner), file_(std::move(file)), pod_(pod) {
    const auto named = std::ranges::find(pod.containers, env_container, &kube::Container::name);
    const kube::Container& container = named == pod.containers.end() ? pod.main_container() : *named;
    environment_ =
        kube::resolve_environment(manifest, container, kube::fields_of(owner, pod)).value_or(kube::StringMap());
    environment_.insert(options.environment.begin(), options.environment.end());
    for (const auto& [name, value] : pod.local_env) {
      // A value that depends on the replica or on the chosen cluster is not known yet.
      const std::string expanded = kube::expand_variables(value, environment_);
      if (!expanded.contains("$(")) environment_[name] = expanded;
    }
  }

  void add_triggers(const std::vector<kube::Trigger>& written, bool has_replicas) {
    for (std::size_t i = 0; i < written.size(); ++i) {
      const kube::Trigger& trigger = written[i];
      move_to(trigger.line, fmt::format("spec.triggers[{}]", i));
      const bool is_resource = has_replicas && (trigger.type == "cpu" || trigger.type == "memory");
      Input input = is_resource ? resource_trigger(trigger) : source_input(trigger, false);
      input.type = trigger.type;
      input.spec.name = trigger.name.empty() ? fmt::format("s{}-{}", i, trigger.type) : trigger.name;
      result_.scaled_on.push_back(std::move(input));
    }
  }

  void add_hpa_metrics(const kube::ScaledObject& hpa) {
    for (std::size_t i = 0; i < hpa.hpa_metrics.size(); ++i) {
      const kube::HpaMetric& metric = hpa.hpa_metrics[i];
      move_to(metric.line, fmt::format("spec.metrics[{}]", i));
      Input input = metric.is_resource() ? resource_input(metric) : custom_input(metric, hpa.gantry.metrics);
      input.type = metric.type;
      input.spec.name = fmt::format("metrics[{}]", i);
      result_.scaled_on.push_back(std::move(input));
    }
  }

  void add_watched(const std::vector<kube::Trigger>& written) {
    for (std::size_t i = 0; i < written.size(); ++i) {
      move_to(written[i].line, fmt::format("gantry/watch[{}]", i));
      result_.watched.push_back(source_input(written[i], true));
    }
  }

  ObjectInputs finish() { return std::move(result_); }

 private:
  void move_to(int line, std::string path) {
    line_ = line;
    path_ = std::move(path);
  }

  // Returns a placeholder, so that planning goes on and finds the other problems too.
  Input reject(std::string message) {
    result_.problems.push_back({file_, line_, path_, std::move(message)});
    return {};
  }

  Result<kube::StringMap> authentication_of(const kube::Trigger& trigger) const {
    if (!trigger.authentication_ref || trigger.source == kRocketmq.source) return kube::StringMap();
    const auto* found = manifest_.trigger_authentication(owner_.namespace_, *trigger.authentication_ref);
    if (found != nullptr) return kube::resolve_authentication(manifest_, *found, environment_);
    return fail(Errc::not_found, "{} {} does not exist", trigger.authentication_ref->kind,
                trigger.authentication_ref->name);
  }

  Input reject_type(const kube::Trigger& trigger) {
    const std::string address = value_or_empty(trigger.metadata, "scalerAddress");
    auto types = options_.sources.names();
    std::erase(types, kRocketmq.source);  // KEDA has no such type.
    return reject(fmt::format(
        "expected a trigger that gantry up reads: type {}, cpu or memory (not in a ScaledJob), or type external or "
        "external-push with a scalerAddress of gantry-scaler, got type {}{}",
        fmt::join(types, ", "), trigger.type, address.empty() ? "" : " of the scaler at " + address));
  }

  Input source_input(kube::Trigger trigger, bool target_in_hpa) {
    // KEDA never sees an HPA's gantry/metrics annotation, so there the type may name any source.
    if (target_in_hpa && trigger.source.empty()) trigger.source = trigger.type;
    const bool is_ours = !trigger.source.empty() && trigger.source != trigger.type;
    if (!is_ours && options_.sources.find(trigger.source) == nullptr) return reject_type(trigger);
    auto authentication = authentication_of(trigger);
    if (!authentication) return reject(authentication.error().message);

    Input input;
    input.location = fmt::format("{}:{}", file_, line_);
    input.definition = triggers::definition_of(trigger, environment_, std::move(*authentication));
    input.definition.with_details = true;
    input.definition.object_name = owner_.name;
    input.definition.target_in_hpa = target_in_hpa;
    if (trigger.source == kKafka.source) {
      input.named_cluster = exchange_addresses(input.definition, kKafka, options_.bootstrap_servers);
    } else if (trigger.source == kRocketmq.source) {
      input.named_cluster = exchange_addresses(input.definition, kRocketmq, std::nullopt);
      // All RocketMQ triggers read the run's one cluster, so this address only has to pass validation.
      if (target_in_hpa && input.named_cluster.empty())
        exchange_addresses(input.definition, kRocketmq, "unused.invalid:9876");
    }
    auto info = options_.sources.describe(input.definition);
    if (!info) {
      for (kube::Problem& problem : triggers::locate(info.error(), trigger, 0, file_)) {
        problem.path.replace(0, problem.path.find(']') + 1, path_);
        result_.problems.push_back(std::move(problem));
      }
      return {};
    }
    input.info = std::move(*info);
    input.spec.activation_threshold = input.info.activation_threshold;
    input.spec.metrics = input.info.metrics;
    if (trigger.metric_type == kube::Trigger::MetricType::value) {
      for (scaling::MetricSpec& metric : input.spec.metrics) metric.target_type = TargetType::value;
    }
    return input;
  }

  // KEDA turns a cpu or memory trigger into a Resource metric of its HPA.
  Input resource_trigger(const kube::Trigger& trigger) {
    using Written = kube::Trigger::MetricType;
    const std::vector<std::string_view> known = {"value", "type", "containerName"};
    for (const auto& [key, value] : trigger.metadata) {
      if (std::ranges::find(known, key) == known.end()) return reject(kube::unknown_field_message(key, known));
    }
    const std::string old_type = trigger.metric_type ? "" : value_or_empty(trigger.metadata, "type");
    const bool utilization = trigger.metric_type == Written::utilization || old_type == "Utilization";
    if (!utilization && trigger.metric_type != Written::average_value && old_type != "AverageValue") {
      return reject(fmt::format("expected metricType Utilization or AverageValue for a {} trigger", trigger.type));
    }
    const std::string text = value_or_empty(trigger.metadata, "value");
    const auto amount = kube::parse_quantity(text);
    if (!amount || amount->value <= 0 || (utilization && !kube::parse_integer(text))) {
      return reject(fmt::format("expected {} above 0 in metadata.value, got {}",
                                utilization ? "a whole percentage" : "a quantity", kube::quoted(text)));
    }
    kube::HpaMetric metric;
    metric.name = trigger.type;
    metric.container = value_or_empty(trigger.metadata, "containerName");
    metric.target_type = utilization ? MetricTarget::utilization : MetricTarget::average_value;
    metric.target = amount->value;
    return resource_input(metric);
  }

  Input resource_input(const kube::HpaMetric& metric) {
    const kube::Container& container = pod_.main_container();
    if (!metric.container.empty() && metric.container != container.name) {
      return reject(fmt::format("expected container {}, the only one that is run here, got {}",
                                kube::quoted(container.name), kube::quoted(metric.container)));
    }
    const bool utilization = metric.target_type == MetricTarget::utilization;
    Input input;
    input.kind = Input::Kind::resource;
    input.spec.metrics = {
        {metric.name, utilization ? TargetType::utilization : TargetType::pod_average, metric.target}};
    if (container.requests.contains(metric.name)) input.request = container.requests.at(metric.name);
    if (!utilization || input.request > 0) return input;
    // On a cluster, a LimitRange that is not in these files may supply the request.
    const bool is_cpu = metric.name == "cpu";
    input.request = is_cpu ? 1 : 1 << 30;
    result_.notes.push_back(
        fmt::format("{}:{}: container {} has no resources.requests.{}, which a cluster needs for a "
                    "utilization target; assuming {}",
                    file_, line_, container.name, metric.name, is_cpu ? "1 core" : "1Gi"));
    return input;
  }

  Input custom_input(const kube::HpaMetric& metric, const std::vector<kube::Trigger>& defined) {
    const auto found = std::ranges::find(defined, metric.name, &kube::Trigger::name);
    if (found != defined.end()) return sourced_metric(metric, *found);
    if (auto trigger = built_in_trigger(metric)) return sourced_metric(metric, std::move(*trigger));
    if (metric.type != "Pods") {
      return reject(
          fmt::format("expected rocketmq-lag, kafka-lag (each also with -seconds) or the name of a trigger in "
                      "the annotation gantry/metrics, got {}",
                      kube::quoted(metric.name)));
    }
    if (metrics_port(pod_) == nullptr) {
      return reject(
          "expected a port to scrape: declare it in the container's ports, and name it \"metrics\" or put "
          "it in the pod annotation prometheus.io/port");
    }
    Input input;
    input.kind = Input::Kind::scraped;
    input.selector = metric.selector;
    input.spec.metrics = {{metric.name, TargetType::pod_average, metric.target}};
    return input;
  }

  Input sourced_metric(const kube::HpaMetric& metric, kube::Trigger trigger) {
    const bool is_lag = trigger.source == kRocketmq.source || trigger.source == kKafka.source;
    const bool in_seconds = is_lag && metric.name.ends_with("-seconds");
    if (in_seconds && metric.type == "Pods")
      return reject("expected type External or Object for lag in seconds, got Pods");
    if (in_seconds) trigger.metadata.try_emplace("lagSecondsThreshold", "1");
    for (const kube::LabelRequirement& label : metric.selector.requirements) {
      if (!is_lag || label.key == "cluster") continue;
      if (label.op != kube::LabelRequirement::Operator::in || label.values.size() != 1) {
        return reject(fmt::format("expected one value for {} in the selector", kube::quoted(label.key)));
      }
      if (label.key == "topic") trigger.metadata.erase("topics");
      trigger.metadata[label.key] = label.values.front();
    }
    Input input = source_input(trigger, true);
    if (input.info.metrics.empty()) return input;
    const std::string name = in_seconds ? std::string(triggers::kLagSecondsMetric) : input.info.metrics.front().name;
    const auto type = metric.target_type == MetricTarget::value ? TargetType::value : TargetType::average_value;
    input.spec.metrics = {{name, type, metric.target}};
    return input;
  }

  const kube::Manifest& manifest_;
  const Options& options_;
  const kube::ObjectMeta& owner_;
  std::string file_;
  const kube::PodTemplate& pod_;
  kube::StringMap environment_;
  int line_ = 0;
  std::string path_;
  ObjectInputs result_;
};

}  // namespace

std::vector<scaling::TriggerSpec> ObjectInputs::specs() const {
  std::vector<scaling::TriggerSpec> all;
  std::ranges::transform(scaled_on, std::back_inserter(all), &Input::spec);
  return all;
}

std::string ObjectInputs::consumer_group(const std::string& fallback) const {
  for (const auto* inputs : {&scaled_on, &watched}) {
    for (const Input& input : *inputs) {
      if (!input.info.subscriptions.empty()) return input.info.subscriptions.front().group;
      if (!input.info.consumer_group.empty()) return input.info.consumer_group;
    }
  }
  return fallback;
}

ObjectInputs plan_inputs(const kube::Manifest& manifest, const kube::ScaledObject& object, const Options& options) {
  const kube::Deployment& target = *manifest.deployment(object.metadata.namespace_, object.scale_target_ref.name);
  InputPlanner planner(manifest, options, target.metadata, object.file, target.pod,
                       object.scale_target_ref.env_source_container_name);
  planner.add_triggers(object.triggers, true);
  planner.add_hpa_metrics(object);
  planner.add_watched(object.gantry.watch);
  ObjectInputs inputs = planner.finish();
  if (object.is_hpa() && target.replicas == 0) {
    inputs.notes.push_back(
        fmt::format("{}:{}: an HPA does not scale a target that has replicas: 0", target.file, target.line));
  }
  return inputs;
}

ObjectInputs plan_inputs(const kube::Manifest& manifest, const kube::ScaledJob& object, const Options& options) {
  InputPlanner planner(manifest, options, object.metadata, object.file, object.job.pod, "");
  planner.add_triggers(object.triggers, false);
  return planner.finish();
}

const kube::ContainerPort* metrics_port(const kube::PodTemplate& pod) {
  if (value_or_empty(pod.metadata.annotations, "prometheus.io/scrape") == "false") return nullptr;
  std::string wanted = value_or_empty(pod.metadata.annotations, "prometheus.io/port");
  if (wanted.empty()) wanted = "metrics";
  for (const kube::ContainerPort& port : pod.main_container().ports) {
    if (port.name == wanted || std::to_string(port.number) == wanted) return &port;
  }
  return nullptr;
}

}  // namespace gantry::up
