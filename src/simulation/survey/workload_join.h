// Joins the figures of a workload's groups into those of its pods.
#pragma once

#include "survey/workloads.h"

namespace gantry::survey {

// `parts` has one element for each of the workload's groups. It sets the recorded figures if every group has them, and
// the predicted ones likewise. Otherwise `result` gets a reason.
void join_groups(std::vector<Prediction> parts, const ManifestWorkload& workload, WorkloadResult& result);

}  // namespace gantry::survey
