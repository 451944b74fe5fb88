#include "init/existing_hpa.h"

#include <algorithm>
#include <cmath>

#include "kube/hpa.h"
#include "yaml/kubectl_yaml.h"

namespace gantry::init {
namespace {

void collect_objects(const yaml::Node& node, std::string_view kind, std::vector<const yaml::Node*>& objects) {
  const yaml::Node* own = node.find("kind");
  if (own != nullptr && own->text == kind) objects.push_back(&node);
  if (const yaml::Node* items = node.find("items")) {
    for (const yaml::Node& item : items->items) collect_objects(item, kind, objects);
  }
}

bool is_of_keda(const yaml::Node& metric) {
  return node_at(&metric, {"external", "metric", "selector", "matchLabels", "scaledobject.keda.sh/name"}) != nullptr;
}

}  // namespace

const yaml::Node* node_at(const yaml::Node* node, std::initializer_list<std::string_view> path) {
  for (const std::string_view key : path) node = node == nullptr ? nullptr : node->find(key);
  return node == nullptr || node->kind == yaml::Node::Kind::null ? nullptr : node;
}

Result<yaml::Node> read_only_object(std::string_view text, const std::string& file, std::string_view kind,
                                    std::string_view resource) {
  std::vector<yaml::Problem> warnings;
  const yaml::Documents read = yaml::read_kubectl_documents(text, file, yaml::kManifestLimits, warnings);
  if (!read.problems.empty()) return std::unexpected(yaml::to_error(read.problems));
  std::vector<const yaml::Node*> objects;
  for (const yaml::Node& document : read.documents) collect_objects(document, kind, objects);
  if (objects.size() == 1) return *objects.front();
  return fail(Errc::invalid_argument, "{}: expected one {}, got {}; pass the output of `kubectl get {} NAME -o yaml`",
              file, kind, objects.size(), resource);
}

Result<ExistingHpa> read_existing_hpa(std::string_view text, const std::string& file) {
  const auto found = read_only_object(text, file, "HorizontalPodAutoscaler", "hpa");
  if (!found) return std::unexpected(found.error());
  const yaml::Node& node = *found;
  const yaml::Node* version = node.find("apiVersion");
  const std::string api_version = version == nullptr ? "" : version->text;
  yaml::Reading reading(file);
  kube::ScaledObject object;
  kube::hpa_schema(api_version).read(reading, node, object);
  if (!reading.problems().empty()) return std::unexpected(yaml::to_error(reading.problems()));

  ExistingHpa hpa{.name = object.metadata.name,
                  .target = object.scale_target_ref,
                  .min_replicas = object.min_replica_count.value_or(1),
                  .max_replicas = object.max_replica_count};
  if (node_at(&node, {"metadata", "namespace"}) != nullptr) hpa.namespace_name = object.metadata.namespace_;
  if (const yaml::Node* behavior = node_at(&node, {"spec", "behavior"})) hpa.behavior = *behavior;
  hpa.parsed_behavior = object.behavior;
  const yaml::Node* metrics = node_at(&node, {"spec", "metrics"});
  for (std::size_t i = 0; i < object.hpa_metrics.size(); ++i) {
    if (object.hpa_metrics[i].is_resource()) {
      hpa.resource_metrics.push_back(object.hpa_metrics[i]);
    } else if (!is_of_keda(metrics->items[i])) {
      hpa.other_metrics.push_back(metrics->items[i]);
    }
  }
  // The older versions keep some metrics and the behavior in annotations, or spell them differently.
  const bool is_partial = object.metadata.annotations.contains("autoscaling.alpha.kubernetes.io/metrics") ||
                          object.metadata.annotations.contains("autoscaling.alpha.kubernetes.io/behavior");
  if (is_partial || (api_version == "autoscaling/v2beta1" && !hpa.other_metrics.empty())) {
    return fail(Errc::invalid_argument,
                "{}: expected this HPA as autoscaling/v2; run `kubectl get hpa.v2.autoscaling {} -o yaml`", file,
                hpa.name);
  }
  return hpa;
}

bool is_external_metric_in(const yaml::Node& metric, const std::vector<std::string>& names) {
  const yaml::Node* name = node_at(&metric, {"external", "metric", "name"});
  return name != nullptr && std::ranges::contains(names, name->text);
}

std::string target_text(const kube::HpaMetric& resource_metric) {
  const bool is_cores =
      resource_metric.name == "cpu" && resource_metric.target_type != kube::HpaMetric::Target::utilization;
  return is_cores ? fmt::format("{}m", std::llround(resource_metric.target * 1'000))
                  : std::to_string(std::llround(resource_metric.target));
}

}  // namespace gantry::init
