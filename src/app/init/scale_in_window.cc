#include "init/scale_in_window.h"

#include <algorithm>

#include "init/discovery/applied_object.h"
#include "init/existing_hpa.h"
#include "scaling/delay_behavior.h"

namespace gantry::init {

bool has_delay_target(const kube::Trigger& trigger) {
  return trigger.metadata.contains("targetDelaySeconds") || trigger.metadata.contains("targetDelaySecondsFromEnv");
}

bool scaler_times_scale_in(const std::vector<kube::Trigger>& triggers, bool has_fallback) {
  return !has_fallback && std::ranges::all_of(triggers, has_delay_target);
}

bool shorten_window(yaml::Node& behavior, std::int32_t max_replicas) {
  if (node_at(&behavior, {"scaleDown", "stabilizationWindowSeconds"}) != nullptr) return false;
  set_integer(behavior, {"scaleDown", "stabilizationWindowSeconds"}, scaling::kDelayTargetWindowSeconds);
  if (node_at(&behavior, {"scaleUp", "policies"}) != nullptr ||
      node_at(&behavior, {"scaleUp", "selectPolicy"}) != nullptr)
    return true;
  yaml::Node& policies = make_path(behavior, {"scaleUp", "policies"});
  policies.kind = yaml::Node::Kind::sequence;
  yaml::Node& policy = policies.items.emplace_back();
  set_text(policy, {"type"}, "Pods");
  set_integer(policy, {"value"}, max_replicas);
  set_integer(policy, {"periodSeconds"}, scaling::kOneStepPeriodSeconds);
  return true;
}

bool shorten_window_in_spec(yaml::Node& spec, std::int32_t max_replicas) {
  return shorten_window(make_path(spec, {"advanced", "horizontalPodAutoscalerConfig", "behavior"}), max_replicas);
}

}  // namespace gantry::init
