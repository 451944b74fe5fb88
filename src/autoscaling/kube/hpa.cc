#include "kube/hpa.h"

#include "kube/target_kind.h"

namespace gantry::kube {
namespace {

using HpaSchema = Schema<ScaledObject>;

constexpr std::int32_t kDefaultCpuPercent = 80;

HpaMetric cpu_utilization_metric(std::int32_t percent, int line) {
  HpaMetric metric;
  metric.type = "Resource";
  metric.name = "cpu";
  metric.target_type = HpaMetric::Target::utilization;
  metric.target = percent;
  metric.line = line;
  return metric;
}

void read_v1_cpu_target(Reading& reading, const Node& node, ScaledObject& out) {
  std::int32_t percent = kDefaultCpuPercent;
  integer(1)(reading, node, percent);
  out.hpa_metrics.push_back(cpu_utilization_metric(percent, node.line));
}

void apply_hpa_defaults(Reading& reading, const Node& node, ScaledObject& out) {
  if (out.hpa_metrics.empty()) out.hpa_metrics.push_back(cpu_utilization_metric(kDefaultCpuPercent, node.line));
  const std::int32_t least = out.min_replica_count.value_or(1);
  out.min_replica_count = least;
  if (least <= out.max_replica_count) return;
  const Reading::Scope scope(reading, "minReplicas");
  reading.problem(line_of(node, {"minReplicas"}),
                  fmt::format("expected at most maxReplicas, which is {}, got {}", out.max_replica_count, least));
}

HpaSchema hpa_spec_fields() {
  // Any apiVersion is accepted: HPAs of the v2beta1 era refer to extensions/v1beta1 or apps/v1beta1.
  static const Schema<ScaleTargetRef> target = Schema<ScaleTargetRef>()
                                                   .required("name", &ScaleTargetRef::name, dns_subdomain())
                                                   .required("kind", &ScaleTargetRef::kind, word())
                                                   .optional("apiVersion", &ScaleTargetRef::api_version, text())
                                                   .rule(check_target_kind);
  return HpaSchema()
      .required("scaleTargetRef", &ScaledObject::scale_target_ref, target.reader())
      .optional("minReplicas", &ScaledObject::min_replica_count, integer(1))
      .required("maxReplicas", &ScaledObject::max_replica_count, integer(1))
      .rule(apply_hpa_defaults);
}

HpaSchema hpa_fields(const HpaSchema& spec) {
  return HpaSchema()
      .required("metadata", &ScaledObject::metadata, object_meta_schema().reader())
      .part("spec", spec)
      .read_before({"apiVersion", "kind"})
      .ignored({"status"})
      .rule([](Reading& reading, const Node& node, ScaledObject& out) {
        read_gantry_annotations_of_scaled_object(reading, node, out.gantry);
      });
}

}  // namespace

const Schema<ScaledObject>& hpa_schema(std::string_view api_version) {
  static const HpaSchema v1_spec = hpa_spec_fields().optional_as("targetCPUUtilizationPercentage", read_v1_cpu_target);
  static const HpaSchema v2beta1_spec =
      hpa_spec_fields().optional("metrics", &ScaledObject::hpa_metrics, list_of(hpa_v2beta1_metric_reader()));
  static const HpaSchema v2_spec = hpa_spec_fields()
                                       .optional("metrics", &ScaledObject::hpa_metrics, list_of(hpa_metric_reader()))
                                       .optional("behavior", &ScaledObject::behavior, hpa_behavior_reader());
  static const HpaSchema v1 = hpa_fields(v1_spec);
  static const HpaSchema v2beta1 = hpa_fields(v2beta1_spec);
  static const HpaSchema v2 = hpa_fields(v2_spec);
  if (api_version == "autoscaling/v1") return v1;
  return api_version == "autoscaling/v2beta1" ? v2beta1 : v2;
}

}  // namespace gantry::kube
