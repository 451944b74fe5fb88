// The delay targets of a run: their newest status, as the dashboard, `gantry explain` and /metrics show it.
#pragma once

#include <boost/json/array.hpp>
#include <memory>
#include <string>
#include <vector>

#include "triggers/source.h"
#include "up/inputs.h"
#include "workload/deployment.h"

namespace gantry::up {

// A trigger with targetDelaySeconds. The pointers lead into the run's plan.
struct DelayTarget {
  const kube::ScaledObject* object = nullptr;
  const Input* input = nullptr;
  scaling::DelayStatus status;
};

scaling::WorkloadSize workload_size(const workload::Deployment& deployment, std::int32_t replicas_max);

boost::json::array to_json(const std::vector<DelayTarget>& targets);

// In the Prometheus text format.
std::string metrics_text(const std::vector<DelayTarget>& targets);

}  // namespace gantry::up
