// The HorizontalPodAutoscaler that a workload has today, and that the generated object takes over. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "kube/scaled_object.h"

namespace gantry::init {

struct ExistingHpa {
  std::string name;
  std::string namespace_name;  // empty: the file names none
  kube::ScaleTargetRef target;
  std::int32_t min_replicas = 1;
  std::int32_t max_replicas = 1;
  std::vector<kube::HpaMetric> resource_metrics;  // cpu and memory
  std::vector<yaml::Node> other_metrics;          // as written, without those that KEDA has added
  std::optional<yaml::Node> behavior;             // as written
  kube::HpaBehavior parsed_behavior{};
};

// Null if the path is missing or holds null.
const yaml::Node* node_at(const yaml::Node* node, std::initializer_list<std::string_view> path);

// The one object of `kind` in a manifest or a list. `resource` is its name for kubectl. Errors: invalid_argument.
Result<yaml::Node> read_only_object(std::string_view text, const std::string& file, std::string_view kind,
                                    std::string_view resource);

// Reads one HPA, or a list with one, as `kubectl get -o yaml` or `-o json` prints it. Errors: invalid_argument.
Result<ExistingHpa> read_existing_hpa(std::string_view text, const std::string& file);

// Whether an item of spec.metrics is an external metric with one of these names.
bool is_external_metric_in(const yaml::Node& metric, const std::vector<std::string>& names);

// The target as a percentage or as a Kubernetes quantity.
std::string target_text(const kube::HpaMetric& resource_metric);

}  // namespace gantry::init
