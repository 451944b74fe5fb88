// Reads the policies of a whole cluster, as `kubectl get scaledobjects -A -o yaml` prints them, or of manifests that
// are not applied yet. One team's unusual object must not hide those of all others.
#pragma once

#include "policy_file/policies.h"

namespace gantry::policy_file {

struct ClusterPolicy {
  FilePolicy object;
  bool has_formula = false;                         // The policy lacks the object's scalingModifiers.
  std::optional<std::int64_t> created_ms{};         // Unix time; empty unless it is an applied ScaledObject
  std::optional<std::int32_t> original_replicas{};  // the size that KEDA found when it first saw the object
  bool took_over_hpa = false;
};

struct ClusterPolicies {
  std::vector<ClusterPolicy> policies;
  std::vector<std::string> unread;  // a sentence for each applied object that cannot be read
};

// Errors: invalid_argument, with file and line, if the text is not YAML, or an object that is not applied is wrong.
Result<ClusterPolicies> read_cluster_policies(std::string_view text, const std::string& file,
                                              const triggers::SourceTable& sources, std::int64_t sync_period_ms);

}  // namespace gantry::policy_file
