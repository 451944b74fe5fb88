#include "init/yaml_files.h"

#include <algorithm>
#include <ranges>

#include "base/escape.h"
#include "base/utf8.h"
#include "init/scale_in_window.h"
#include "net/address_list.h"
#include "net/endpoint.h"
#include "scaling/delay_behavior.h"
#include "yaml/writer.h"

namespace gantry::init {
namespace {

std::string yaml_string(std::string_view text) { return yaml::double_quoted(as_utf8(text)); }

class YamlLines {
 public:
  void add(std::size_t indent, std::string_view text, std::string_view comment = "") {
    text_.append(indent, ' ').append(text);
    if (!comment.empty()) text_.append(text.empty() ? "# " : " # ").append(escape_line(comment));
    text_ += '\n';
  }
  void comment(std::size_t indent, std::string_view text) { add(indent, "", text); }
  void string(std::size_t indent, std::string_view key, std::string_view value, std::string_view comment = "") {
    add(indent, fmt::format("{}: {}", key, yaml_string(value)), comment);
  }
  void number(std::size_t indent, std::string_view key, const Reasoned<std::int32_t>& number) {
    add(indent, fmt::format("{}: {}", key, number.value), number.reason);
  }
  void options(std::size_t indent, const std::vector<TriggerOption>& options) {
    for (const TriggerOption& option : options) {
      if (option.value) {
        string(indent, option.name, *option.value, option.reason);
      } else {
        comment(indent, fmt::format("No {}: {}", option.name, option.reason));
      }
    }
  }
  void entry(std::size_t indent, const yaml::Entry& entry) {
    yaml::write_entry(entry, std::string(indent, ' '), text_);
  }
  void item(std::size_t indent, const yaml::Node& node) {
    yaml::write_block(node, std::string(indent, ' ') + "- ", text_);
  }
  void lines(std::string_view text) { text_ += text; }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

// A trigger as a named metric of the metrics API.
struct LagMetric {
  std::string name;
  const TriggerOptions& options;
  std::int64_t lag_threshold;
};

std::vector<LagMetric> lag_metrics(const Request& request, const WorkloadProposal& proposal) {
  std::vector<LagMetric> metrics;
  for (const auto& [name, group] : std::views::zip(lag_metric_names(request, proposal), proposal.groups))
    metrics.push_back({name, group.trigger, group.lag_threshold});
  return metrics;
}

void write_object_head(YamlLines& out, std::string_view api_version, std::string_view kind, const std::string& name,
                       const Request& request) {
  out.add(0, fmt::format("apiVersion: {}\nkind: {}\nmetadata:", api_version, kind));
  out.string(2, "name", name);
  if (!request.namespace_.empty()) out.string(2, "namespace", request.namespace_);
}

void write_scale_target(YamlLines& out, const Request& request) {
  out.add(0, "spec:");
  out.add(2, "scaleTargetRef:");
  out.string(4, "apiVersion", request.api_version);
  out.string(4, "kind", request.kind);
  out.string(4, "name", request.name);
}

bool is_percentage(const kube::HpaMetric& metric) { return metric.target_type == kube::HpaMetric::Target::utilization; }

void write_resource_trigger(YamlLines& out, const kube::HpaMetric& metric) {
  out.add(4, "- type: " + yaml_string(metric.name), "from the HPA");
  out.add(6, is_percentage(metric) ? "metricType: Utilization" : "metricType: AverageValue");
  out.add(6, "metadata:");
  out.string(8, "value", target_text(metric));
  if (!metric.container.empty()) out.string(8, "containerName", metric.container);
}

void write_lag_trigger(YamlLines& out, const Request& request, const Reasoned<std::string>& type,
                       const Proposal& group) {
  out.add(4, "- type: " + type.value, type.reason);
  if (!group.trigger_name.empty()) out.string(6, "name", group.trigger_name);
  if (!request.authentication.empty()) {
    out.add(6, "authenticationRef:", "KEDA's certificates for the scaler");
    if (request.is_cluster_authentication) out.add(8, "kind: ClusterTriggerAuthentication");
    out.string(8, "name", request.authentication);
  }
  out.add(6, "metadata:");
  out.string(8, "scalerAddress", request.scaler_address, "the chart's Service; see --scaler-address");
  out.options(8, group.trigger);
}

// An existing HPA keeps what its behavior names.
void write_behavior(YamlLines& out, std::size_t indent, const std::optional<ExistingHpa>& hpa,
                    const WorkloadProposal& proposal) {
  if (hpa && hpa->behavior) {
    yaml::Entry kept{"behavior", 0, *hpa->behavior};
    if (proposal.has_short_window) shorten_window(kept.value, proposal.max_replicas.value);
    return out.entry(indent, kept);
  }
  if (!proposal.grows_in_one_step && !proposal.has_short_window) return;
  out.add(indent, "behavior:");
  if (proposal.has_short_window) {
    out.add(indent + 2, "scaleDown:");
    out.add(indent + 4, fmt::format("stabilizationWindowSeconds: {}", scaling::kDelayTargetWindowSeconds),
            "the scaler times the scale-in; remove this if you add a fallback or a trigger without a delay target");
  }
  out.add(indent + 2, "scaleUp:",
          proposal.has_short_window ? "in one step, because the scaler plans for that"
                                    : "in one step, because each further one starts the cooperative rebalance again");
  out.add(indent + 4, fmt::format("policies: [{{type: Pods, value: {}, periodSeconds: {}}}]",
                                  proposal.max_replicas.value, scaling::kOneStepPeriodSeconds));
}

// `existing` is null if the object has no annotations yet.
void write_annotations(YamlLines& out, const Workload& workload, const yaml::Node* existing) {
  const std::string cpu = cpu_request_text(workload);
  if (existing == nullptr && cpu.empty() && !workload.hpa) return;
  out.add(2, "annotations:");
  if (existing != nullptr) {
    for (const yaml::Entry& entry : existing->entries) {
      if (cpu.empty() || entry.key != kCpuRequestAnnotation) out.entry(4, entry);
    }
  }
  if (!cpu.empty()) out.string(4, kCpuRequestAnnotation, cpu, "of one pod; gantry survey -f counts core-hours with it");
  if (workload.hpa)
    out.string(4, "scaledobject.keda.sh/transfer-hpa-ownership", "true", "deleting this object also deletes the HPA");
}

// Added triggers come last, because KEDA names each metric by its trigger's position.
void write_triggers(YamlLines& out, const Request& request, const WorkloadProposal& proposal, bool are_added) {
  const auto write_kept = [&] {
    for (const KeptTrigger& trigger : proposal.kept_triggers) out.lines(trigger.yaml);
  };
  out.add(2, "triggers:");
  if (are_added) write_kept();
  out.lines(triggers_yaml(request, proposal.trigger_type, proposal.groups));
  if (!are_added) write_kept();
}

void write_scaled_object(YamlLines& out, const Request& request, const Workload& workload,
                         const WorkloadProposal& proposal) {
  constexpr std::size_t kHpaNameMax = 63;
  const std::optional<ExistingHpa>& hpa = workload.hpa;
  const std::string& name = workload.object_name.empty() ? request.name : workload.object_name;
  write_object_head(out, "keda.sh/v1alpha1", "ScaledObject", name, request);
  write_annotations(out, workload, nullptr);
  write_scale_target(out, request);
  out.number(2, "minReplicaCount", proposal.min_replicas);
  out.number(2, "maxReplicaCount", proposal.max_replicas);
  // The size that an HPA has chosen for this moment is not worth restoring, but 0 must not stay.
  const bool restores = !hpa || proposal.min_replicas.value == 0;
  const bool names_hpa = hpa || ("keda-hpa-" + name).size() > kHpaNameMax;
  const bool configures_hpa = names_hpa || proposal.grows_in_one_step || proposal.has_short_window;
  if (restores || configures_hpa) out.add(2, "advanced:");
  if (restores) out.add(4, "restoreToOriginalReplicaCount: true", "deleting this object restores today's replicas");
  if (configures_hpa) out.add(4, "horizontalPodAutoscalerConfig:");
  if (names_hpa) {
    out.string(6, "name", hpa ? hpa->name : name,
               hpa ? "KEDA takes over this HPA" : "KEDA's default name would be too long");
  }
  write_behavior(out, 6, hpa, proposal);
  write_triggers(out, request, proposal, true);
  if (!hpa) return;
  for (const kube::HpaMetric& metric : hpa->resource_metrics) write_resource_trigger(out, metric);
}

// Everything but the bounds and the Kafka triggers stays as it was, so that applying this replaces the object in place.
void write_replacement(YamlLines& out, const Request& request, const Workload& workload,
                       const WorkloadProposal& proposal) {
  const ExistingScaledObject& object = *workload.scaled_object;
  write_object_head(out, "keda.sh/v1alpha1", "ScaledObject", object.name, request);
  const yaml::Node* annotations = nullptr;
  for (const yaml::Entry& entry : object.metadata) {
    if (entry.key == "annotations") {
      annotations = &entry.value;
    } else {
      out.entry(2, entry);
    }
  }
  write_annotations(out, workload, annotations);
  out.add(0, "spec:");
  yaml::Node spec;
  spec.entries = object.spec;
  if (proposal.has_short_window) shorten_window_in_spec(spec, proposal.max_replicas.value);
  for (const yaml::Entry& entry : spec.entries) out.entry(2, entry);
  out.number(2, "minReplicaCount", proposal.min_replicas);
  out.number(2, "maxReplicaCount", proposal.max_replicas);
  write_triggers(out, request, proposal, object.groups.empty());
}

void write_existing_metrics(YamlLines& out, const ExistingHpa& hpa, const std::vector<std::string>& own) {
  for (const kube::HpaMetric& metric : hpa.resource_metrics) {
    out.add(4, "- type: " + metric.type, "from the HPA");
    out.add(6, metric.container.empty() ? "resource:" : "containerResource:");
    out.string(8, "name", metric.name);
    if (!metric.container.empty()) out.string(8, "container", metric.container);
    out.add(8, is_percentage(metric)
                   ? fmt::format("target: {{type: Utilization, averageUtilization: {}}}", target_text(metric))
                   : fmt::format(R"(target: {{type: AverageValue, averageValue: "{}"}})", target_text(metric)));
  }
  for (const yaml::Node& metric : hpa.other_metrics) {
    // An HPA from an earlier run has the lag metrics already.
    if (!is_external_metric_in(metric, own)) out.item(4, metric);
  }
}

void write_hpa(YamlLines& out, const Request& request, const Workload& workload, const WorkloadProposal& proposal) {
  const std::optional<ExistingHpa>& hpa = workload.hpa;
  const std::vector<LagMetric> metrics = lag_metrics(request, proposal);
  write_object_head(out, "autoscaling/v2", "HorizontalPodAutoscaler", hpa ? hpa->name : request.name, request);
  out.add(2, "annotations:");
  out.comment(4, "A copy of the metric in the chart values, for gantry doctor, simulate and up. A cluster ignores it.");
  out.add(4, "gantry/metrics: |");
  for (const LagMetric& metric : metrics) {
    out.string(6, "- name", metric.name);
    out.add(8, workload.groups.front().facts.is_kafka ? "type: kafka" : "type: rocketmq");
    out.add(8, "metadata:");
    out.options(10, metric.options);
  }
  write_scale_target(out, request);
  out.number(2, "minReplicas", proposal.min_replicas);
  out.number(2, "maxReplicas", proposal.max_replicas);
  write_behavior(out, 2, hpa, proposal);
  out.add(2, "metrics:");
  for (const LagMetric& metric : metrics) {
    out.add(4, "- type: External");
    out.add(6, "external:");
    out.add(8, "metric:");
    out.string(10, "name", metric.name, "defined in the chart values");
    out.add(8, "target:");
    out.add(10, "type: AverageValue");
    out.string(10, "averageValue", std::to_string(metric.lag_threshold), "must equal the metric's lagThreshold");
  }
  if (hpa) write_existing_metrics(out, *hpa, lag_metric_names(request, proposal));
}

void write_ports(YamlLines& out, const Request& request, const GroupFacts& facts, bool has_source_ports) {
  // A list replaces the chart's default, whose ports other triggers may need.
  std::set<std::uint16_t> ports;
  if (!facts.is_kafka) ports = {9876, 10909, 10911};
  std::vector<std::string> addresses = net::split_address_list(request.access.addresses);
  addresses.insert(addresses.end(), facts.broker_addresses.begin(), facts.broker_addresses.end());
  for (const std::string& address : addresses) {
    if (const auto endpoint = net::parse_endpoint(address); endpoint && endpoint->port > 0)
      ports.insert(endpoint->port);
  }
  if (facts.is_kafka && !has_source_ports) {  // The first such list would close the ports of other triggers.
    return out.comment(
        0, fmt::format("If the chart restricts egress, add {} to networkPolicy.sourcePorts.", fmt::join(ports, ", ")));
  }
  out.add(0, "networkPolicy:");
  out.add(2, fmt::format("{}: [{}]", facts.is_kafka ? "sourcePorts" : "rocketmqPorts", fmt::join(ports, ", ")),
          facts.is_kafka ? "the bootstrap servers and the brokers"
                         : "the name servers, the brokers and the chart's defaults");
}

void write_credentials(YamlLines& out, const ClusterAccess& access, bool is_kafka) {
  if (access.private_ca) {
    out.add(0, "brokerCa:");
    out.add(2, "configMapName: gantry-broker-ca", "create it in the scaler's namespace, with the key ca.crt");
  }
  if (access.credentials.empty()) return;
  out.comment(0, "Create this Secret in the scaler's namespace, with these keys:");
  if (is_kafka) {
    out.comment(0, "  addresses: the trigger's bootstrap servers, one per line");
    out.comment(0, "  client.properties and its stores, or options such as sasl, username, password and ca");
  } else {
    out.comment(0, "  nameServers: the trigger's name servers, one per line");
    out.comment(0, "  accessKey and secretKey; optionally namespaces, which limits their use");
  }
  out.add(0, "credentials:");
  out.string(2, "- name", access.credentials);
  out.string(4, "secretName", "gantry-" + access.credentials);
}

void write_metrics_api(YamlLines& out, const Request& request, const WorkloadProposal& proposal) {
  out.comment(0, "Not for a cluster with KEDA: only one server can provide external metrics.");
  out.comment(0, "Add --set certManager.enabled=true, or create this Secret and set metricsApi.tls.caBundle.");
  out.add(0, "metricsApi:");
  out.add(2, "enabled: true");
  out.add(2, "custom: false", "no per-pod metrics, so the scaler need not watch pods");
  out.add(2, "tls:");
  out.add(4, "secretName: gantry-metrics-api-tls");
  out.add(0, "config:");
  out.add(2, "metricsApi:");
  out.add(4, "metrics:");
  for (const LagMetric& metric : lag_metrics(request, proposal)) {
    out.string(6, "- name", metric.name);
    if (!request.namespace_.empty()) out.add(8, fmt::format("namespaces: [{}]", yaml_string(request.namespace_)));
    out.add(8, "metadata:");
    out.options(10, metric.options);
  }
}

}  // namespace

std::string manifest_yaml(const Request& request, const Workload& workload, const WorkloadProposal& proposal,
                          const std::vector<std::string>& notes) {
  YamlLines out;
  out.add(0, fmt::format("{}. Check the values that are marked ASSUMED.", kGeneratedMark));
  for (const std::string& note : notes) out.comment(0, note);
  if (request.hpa) {
    write_hpa(out, request, workload, proposal);
  } else if (workload.scaled_object) {
    write_replacement(out, request, workload, proposal);
  } else {
    write_scaled_object(out, request, workload, proposal);
  }
  return out.text();
}

std::string updated_manifest_yaml(const std::string& object, const std::vector<std::string>& notes) {
  YamlLines out;
  out.add(0, fmt::format("{} from the existing object, whose values it keeps.", kGeneratedMark));
  for (const std::string& note : notes) out.comment(0, note);
  out.lines(object);
  return out.text();
}

std::string triggers_yaml(const Request& request, const Reasoned<std::string>& type,
                          const std::vector<Proposal>& groups) {
  YamlLines out;
  for (const Proposal& group : groups) write_lag_trigger(out, request, type, group);
  return out.text();
}

std::string cpu_request_text(const Workload& workload) {
  const std::int64_t millicores = workload.cpu_request_millicores;
  if (millicores == 0) return {};
  return millicores % 1'000 == 0 ? std::to_string(millicores / 1'000) : fmt::format("{}m", millicores);
}

std::string chart_values_yaml(const Request& request, const Workload& workload, const WorkloadProposal& proposal,
                              std::string_view earlier_values) {
  const GroupFacts& facts = workload.groups.front().facts;
  YamlLines out;
  out.add(0, fmt::format("{}: values for the chart gantry-scaler.", kGeneratedMark));
  out.comment(0, "Pass this file to --values for each further workload, because Helm does not merge lists.");
  write_ports(out, request, facts, earlier_values.contains("sourcePorts:"));
  write_credentials(out, request.access, facts.is_kafka);
  if (request.hpa) {
    write_metrics_api(out, request, proposal);
  } else {
    out.add(0, "events:");
    out.add(2, "enabled: true", "reasons in `kubectl describe scaledobject`; needs the right to create a ClusterRole");
  }
  return out.text();
}

}  // namespace gantry::init
