// Looks for a workload's HorizontalPodAutoscaler at the API server of the pod in which this process runs. Blocks.
#pragma once

#include "init/existing_hpa.h"
#include "init/proposal.h"

namespace gantry::init {

// The HPAs of the request's target, other than one that KEDA has created for it. Without a namespace in `request`,
// those of all namespaces. Errors: not_found outside a pod, and those of the API server.
Result<std::vector<ExistingHpa>> find_cluster_hpas(const Request& request);

// The replicas of the target in the request's namespace. Errors: unavailable outside a pod, and those of the API server.
Result<std::int32_t> find_cluster_replicas(const Request& request);

}  // namespace gantry::init
