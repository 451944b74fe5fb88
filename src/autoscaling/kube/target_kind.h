// The `kind` of a scaleTargetRef.
#pragma once

#include <string>

#include "base/letter_case.h"
#include "kube/scaled_object.h"

namespace gantry::kube {

// Any kind with a scale subresource can be a target, so only those of Kubernetes' own API groups are checked. Kubernetes
// also resolves a kind in lower case; the result has the usual spelling.
inline void check_target_kind(Reading& reading, const Node& node, ScaleTargetRef& target) {
  const Node* written = node.find("kind");
  const bool is_built_in = target.api_version.starts_with("apps/") || target.api_version.starts_with("extensions/");
  if (written == nullptr || written->text.empty() || !is_built_in) return;
  const std::vector<std::string_view> kinds{"Deployment", "StatefulSet", "ReplicaSet"};
  for (const std::string_view kind : kinds) {
    if (written->text != lowered(std::string(kind))) continue;
    target.kind = kind;
    return;
  }
  const Reading::Scope scope(reading, "kind");
  one_of(kinds)(reading, *written, target.kind);
}

}  // namespace gantry::kube
