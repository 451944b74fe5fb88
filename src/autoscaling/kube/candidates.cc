#include "kube/candidates.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "kube/environment.h"

namespace gantry::kube {

bool is_target_of(const Deployment& workload, const ScaledObject& object) {
  // Other API groups have kinds of the same names, such as OpenKruise's StatefulSet.
  if (object.scale_target_ref.api_version.contains('.')) return false;
  return workload.kind() == object.scale_target_ref.kind && workload.metadata.name == object.scale_target_ref.name &&
         workload.metadata.namespace_ == object.metadata.namespace_;
}

bool is_autoscaled(const Manifest& manifest, const Deployment& workload) {
  return std::ranges::any_of(manifest.scaled_objects,
                             [&](const auto& object) { return is_target_of(workload, object); });
}

namespace {

// Empty if it can be run.
std::string why_hpa_cannot_run(const Manifest& manifest, const Candidate<ScaledObject>& hpa) {
  if (!hpa.problems.empty()) return to_string(hpa.problems.front());
  const Deployment* target = nullptr;
  for (const Deployment& deployment : manifest.deployments) {
    if (is_target_of(deployment, hpa.object)) target = &deployment;
  }
  for (const Candidate<Deployment>& set : manifest.stateful_sets) {
    if (set.problems.empty() && is_target_of(set.object, hpa.object)) target = &set.object;
  }
  if (target == nullptr) return "its target is not run";
  if (target->stateful && manifest.deployment(target->metadata.namespace_, target->metadata.name) != nullptr)
    return "a Deployment has the same name as its target";
  const auto environment =
      resolve_environment(manifest, target->pod.main_container(), fields_of(target->metadata, target->pod));
  if (!environment) return environment.error().message;
  const bool name_taken = std::ranges::any_of(manifest.scaled_objects, [&](const ScaledObject& other) {
    return other.metadata.name == hpa.object.metadata.name &&
           other.metadata.namespace_ == hpa.object.metadata.namespace_;
  });
  if (is_autoscaled(manifest, *target)) return "its target has another autoscaler";
  return name_taken ? "another autoscaler has the same name" : "";
}

}  // namespace

bool is_optional_hpa(const Manifest& manifest, const ScaledObject& hpa) {
  const bool has_keda =
      !manifest.scaled_jobs.empty() || !std::ranges::all_of(manifest.scaled_objects, &ScaledObject::is_hpa);
  return has_keda && std::ranges::none_of(hpa.metadata.annotations,
                                          [](const auto& entry) { return entry.first.starts_with("gantry/"); });
}

std::vector<Problem> adopt_candidates(Manifest& manifest) {
  std::vector<Problem> problems;
  const auto adopt = [&](auto& candidate, auto& objects) {
    std::ranges::move(candidate.problems, std::back_inserter(problems));
    std::ranges::move(candidate.ignored, std::back_inserter(manifest.ignored));
    objects.push_back(std::move(candidate.object));
  };
  for (Candidate<ScaledObject>& hpa : std::exchange(manifest.hpas, {})) {
    const std::string reason = is_optional_hpa(manifest, hpa.object) ? why_hpa_cannot_run(manifest, hpa) : "";
    if (reason.empty()) {
      adopt(hpa, manifest.scaled_objects);
    } else {
      manifest.ignored.push_back(fmt::format("HorizontalPodAutoscaler {}: {}", hpa.object.metadata.name, reason));
    }
  }
  const bool scales_a_set = std::ranges::any_of(manifest.scaled_objects, [](const ScaledObject& object) {
    return object.scale_target_ref.kind == "StatefulSet";
  });
  for (Candidate<Deployment>& set : std::exchange(manifest.stateful_sets, {})) {
    // One without a valid name may be the missing target of an autoscaler, so its problems are reported.
    if ((scales_a_set && set.object.metadata.name.empty()) || is_autoscaled(manifest, set.object) ||
        set.object.metadata.annotations.contains("gantry/local-command")) {
      adopt(set, manifest.deployments);
    } else {
      manifest.ignored.push_back("StatefulSet " + set.object.metadata.name);
    }
  }
  return problems;
}

}  // namespace gantry::kube
