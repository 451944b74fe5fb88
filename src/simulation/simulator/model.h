// The inputs and results of a simulation.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "workload_model/model.h"

namespace gantry::simulator {

using workload_model::Consumers;
using workload_model::Incident;
using workload_model::LagTrigger;
using workload_model::Policy;
using workload_model::Sample;
using workload_model::Workload;

struct Outcome {
  std::string name;
  std::vector<Sample> samples;
  double replica_hours = 0;  // including replicas that are still starting
  std::int64_t scale_events = 0;
  std::int32_t peak_replicas = 0;
  double peak_lag = 0;
  std::optional<double> worst_age_ms;
  std::optional<double> p99_delay_ms;  // over all messages; those left at the end count with the oldest one's age
  std::optional<double> floor_replica_hours;  // consumed messages / capacity
  std::optional<double> target_ms;
  std::optional<double> late_share;  // of all messages, from 0 to 1; needs a target
  std::string miss_cause;            // empty if no message was late
  bool replicas_came_late = false;   // That is the cause.
  bool complete = true;              // false if a cutoff ended the run
  // For each sample, the highest values until the next one. Their lag is that of `peak_lag`, without the messages that
  // only wait for a commit. Empty if nothing is known between the samples.
  std::vector<Sample> peaks{};
};

inline bool late_within(const Outcome& outcome, double percentile) {
  return outcome.late_share.value_or(0) <= 1 - percentile / 100;
}

// Whether `percentile` percent of the messages of the whole load met the target.
inline bool meets(const Outcome& outcome, double percentile) {
  return outcome.complete && late_within(outcome, percentile);
}

}  // namespace gantry::simulator
