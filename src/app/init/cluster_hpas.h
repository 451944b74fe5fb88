// Looks for a workload's autoscaler at the API server of the pod in which this process runs. Blocks.
#pragma once

#include "init/discovery/inventory.h"
#include "init/existing_hpa.h"
#include "init/proposal.h"

namespace gantry::init {

// The HPAs of the request's target, other than one that KEDA has created for it. Without a namespace in `request`,
// those of all namespaces. Errors: not_found outside a pod, and those of the API server.
Result<std::vector<ExistingHpa>> find_cluster_hpas(const Request& request);

// The target's ScaledObject in the request's namespace, if it has Gantry's triggers. Errors: those of the API server.
Result<std::optional<KubeAutoscaler>> find_cluster_object(const Request& request);

// The replicas of the target in the request's namespace. Errors: unavailable outside a pod, and those of the API server.
Result<std::int32_t> find_cluster_replicas(const Request& request);

}  // namespace gantry::init
