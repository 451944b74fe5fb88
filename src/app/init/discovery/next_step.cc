#include "init/discovery/next_step.h"

#include <algorithm>

#include "base/letter_case.h"
#include "base/shell_word.h"

namespace gantry::init {
namespace {

NextStep step_for_custom_resource(const std::string& group, const std::string& target, const std::string& kind,
                                  const std::string& namespace_name) {
  // Strimzi scales these only through the resource that owns them.
  if (kind == "StrimziPodSet") return {};
  return {.arguments = fmt::format("-g {} --scale-target {} --namespace {}", as_shell_word(group),
                                   as_shell_word(target), namespace_name),
          .reads_workloads = false,
          .condition = fmt::format("if the {} has a scale subresource", kind)};
}

}  // namespace

NextStep step_for_workload(const ObjectId& id, std::string_view flags) {
  return {fmt::format("--all --namespace {} --name {}{}", id.namespace_name, as_shell_word(id.name), flags)};
}

NextStep step_for_group(const Inventory& inventory, const std::string& group, const ObjectId* id) {
  const std::string named = "-g " + as_shell_word(group);
  if (id == nullptr) return {named + " --deployment NAME --namespace NAMESPACE"};
  if (const auto custom = inventory.custom_controllers.find(*id); custom != inventory.custom_controllers.end()) {
    return step_for_custom_resource(group, fmt::format("{}/{}/{}", custom->second, id->kind, id->name), id->kind,
                                    id->namespace_name);
  }
  const auto workload = inventory.workloads.find(*id);
  if (workload == inventory.workloads.end()) return {};
  if (!workload->second.owner_kind.empty())
    return step_for_custom_resource(group, workload->second.owner, workload->second.owner_kind, id->namespace_name);
  std::string target = fmt::format("--{} {}", lowered(id->kind), id->name);
  if (id->kind == "Rollout") target = "--scale-target argoproj.io/v1alpha1/Rollout/" + id->name;
  NextStep step{fmt::format("{} {} --namespace {}", named, target, id->namespace_name)};
  const auto [first, last] = inventory.autoscalers.equal_range(*id);
  if (first != last && std::none_of(first, last, [](const auto& one) { return one.second.has_trigger_of_gantry; })) {
    step.arguments += " --take-over";
    step.condition = "to convert its autoscaler";
  }
  return step;
}

NextStep step_for_match(const Inventory& inventory, const std::string& group, const GroupMatch& match) {
  const auto is_bare_pod = [](const ObjectId& id) { return id.kind.empty(); };
  if (match.is_per_pod || (!match.workloads.empty() && std::ranges::all_of(match.workloads, is_bare_pod))) return {};
  return step_for_group(inventory, group, match.has_one_workload ? &*match.workloads.begin() : nullptr);
}

}  // namespace gantry::init
