// What KEDA asks an external scaler, each question in a file of its own. On the scaler's thread; the wire is
// external_scaler.h's. What is unknown is an error, never a number: KEDA takes NaN, infinities and negatives for 0.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <string>
#include <vector>

#include "net/log_limit.h"
#include "scaler/replica_watch.h"
#include "scaler/scaled_objects.h"
#include "scaling/spec.h"
#include "triggers/trigger_reader.h"

namespace gantry::scaler {

struct Questions {
  std::shared_ptr<triggers::TriggerReader> reader;
  std::shared_ptr<ScaledObjects> objects;
  net::LogLimit log_limit{std::chrono::milliseconds(100)};
  net::LogLimit notice_log_limit{std::chrono::milliseconds(100)};  // Its own, so that notices hide no failure.
  std::shared_ptr<ReplicaWatch> replicas{};  // null without access to the Kubernetes API
};

// Tells the trigger the size of its workload, if Kubernetes knows it. Call it before each read.
void pass_workload(Questions& questions, const ScaledObjectRef& ref, triggers::Trigger& trigger);

// Records what became of a question, for the page; the log hears when a trigger begins to fail, and when it is well again.
// As ScaledObjects::record.
void record(Questions& questions, const ScaledObjectRef& ref, const triggers::TriggerInfo* trigger,
            const Result<triggers::TriggerRead>* read, const std::string& error, std::int64_t took_ms = 0);

// The trigger that the metadata describes; invalid_argument names every option that is wrong, its value and what is
// allowed. Recorded, so that the page shows it.
Result<std::shared_ptr<triggers::Trigger>> parse_trigger(Questions& questions, const ScaledObjectRef& ref);

// GetMetricSpec. It never fails, not even for an invalid trigger: KEDA would remove the metric from the HPA, and a cpu
// trigger beside it would then shrink the workload. A metric that fails when it is read keeps the replicas.
std::vector<scaling::MetricSpec> get_metric_spec(Questions& questions, const ScaledObjectRef& ref);

// GetMetrics. invalid_argument: the trigger has no such metric. unavailable: the value is unknown, and why.
boost::asio::awaitable<Result<double>> get_metrics(Questions& questions, ScaledObjectRef ref, std::string metric_name);

// IsActive. unavailable: unknown, and why.
boost::asio::awaitable<Result<bool>> is_active(Questions& questions, ScaledObjectRef ref);

}  // namespace gantry::scaler
