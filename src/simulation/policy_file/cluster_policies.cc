#include "policy_file/cluster_policies.h"

#include "base/parse_number.h"
#include "base/rfc3339.h"
#include "policy_file/objects.h"
#include "yaml/kubectl_yaml.h"

namespace gantry::policy_file {
namespace {

// Empty if the field is missing.
std::string text_at(const yaml::Node& object, std::initializer_list<std::string_view> path) {
  const yaml::Node* node = &object;
  for (const std::string_view key : path) node = node != nullptr ? node->find(key) : nullptr;
  return node != nullptr ? node->text : "";
}

void collect_objects(const yaml::Node& node, std::vector<const yaml::Node*>& objects) {
  const yaml::Node* items = node.find("items");
  if (items == nullptr) return objects.push_back(&node);
  for (const yaml::Node& item : items->items) collect_objects(item, objects);
}

// The schema refuses a formula, which no simulation models. The fallback goes too, because it can refer to the formula.
yaml::Node without_formula(yaml::Node object) {
  const auto erase = [](yaml::Node& node, std::string_view key) {
    std::erase_if(node.entries, [&](const yaml::Entry& entry) { return entry.key == key; });
  };
  for (yaml::Entry& spec : object.entries) {
    if (spec.key != "spec") continue;
    erase(spec.value, "fallback");
    for (yaml::Entry& advanced : spec.value.entries) erase(advanced.value, "scalingModifiers");
  }
  return object;
}

// Everything but the policy itself.
ClusterPolicy state_of(const yaml::Node& object) {
  if (text_at(object, {"kind"}) != "ScaledObject") return {};
  return {.object = {},
          .has_formula = !text_at(object, {"spec", "advanced", "scalingModifiers", "formula"}).empty(),
          .created_ms = parse_rfc3339_ms(text_at(object, {"metadata", "creationTimestamp"})),
          .original_replicas = parse_number<std::int32_t>(text_at(object, {"status", "originalReplicaCount"})),
          .took_over_hpa =
              text_at(object, {"metadata", "annotations", "scaledobject.keda.sh/transfer-hpa-ownership"}) == "true"};
}

}  // namespace

Result<ClusterPolicies> read_cluster_policies(std::string_view text, const std::string& file,
                                              const triggers::SourceTable& sources, std::int64_t sync_period_ms) {
  std::vector<yaml::Problem> warnings;
  const yaml::Documents read = yaml::read_kubectl_documents(text, file, yaml::kManifestLimits, warnings);
  if (!read.problems.empty()) return std::unexpected(yaml::to_error(read.problems));
  std::vector<const yaml::Node*> nodes;
  for (const yaml::Node& document : read.documents) collect_objects(document, nodes);
  ClusterPolicies result;
  for (const yaml::Node* node : nodes) {
    ClusterPolicy policy = state_of(*node);
    auto own = policies_of(objects_in(policy.has_formula ? without_formula(*node) : *node, file), file, sources,
                           sync_period_ms);
    if (!own && !policy.created_ms) return std::unexpected(own.error());
    if (!own) {
      result.unread.push_back(fmt::format("{}/{} is left out: {}", text_at(*node, {"metadata", "namespace"}),
                                          text_at(*node, {"metadata", "name"}), own.error().message));
    } else if (!own->policies.empty()) {
      policy.object = std::move(own->policies.front());
      result.policies.push_back(std::move(policy));
    }
  }
  return result;
}

}  // namespace gantry::policy_file
