// Describes a modelled workload and the policy that scales it.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "scaling/delay_options.h"
#include "scaling/spec.h"

namespace gantry::workload_model {

// A period in which the consumers are impaired.
struct Incident {
  std::int64_t start_ms = 0;
  std::int64_t length_ms = std::numeric_limits<std::int64_t>::max() / 2;
  double slowdown = 1;             // each message takes this many times as long
  double partition_slowdown = 1;   // the same for the first partition alone
  bool partition_blocked = false;  // the first partition is not consumed

  bool is_active(std::int64_t at_ms) const { return at_ms >= start_ms && at_ms < start_ms + length_ms; }
};

// A replica's thread pool. The mean time of a message is threads / Workload::capacity.
struct Handlers {
  std::int32_t threads = 0;  // 0: a message is finished when it is taken, and the consumers report nothing
  double slow_share = 0;     // of the messages, below 1; they take slow_ms, and hold back their partition's commits
  std::int64_t slow_ms = 0;
};

struct Workload {
  double capacity = 100;  // messages per second and replica
  std::int64_t startup_ms = 10'000;
  std::int64_t rebalance_pause_ms = 3'000;  // the whole group stops when a replica joins or leaves
  std::int32_t partitions = 0;              // 0: one queue that any number of replicas can share
  double hot_share = 0;                     // of the arrivals, sent to the first partition; the rest is spread evenly
  std::optional<std::int32_t> initial_replicas{};
  std::int64_t commit_interval_ms = 0;  // all consumers commit together; 0: after each message
  double shared_limit = std::numeric_limits<double>::infinity();  // messages per second over all replicas
  std::int32_t scaler_replicas = 1;                               // each reading is answered by one of them, at random
  std::int64_t scaler_restart_ms = 0;                             // how often all of them lose their history; 0: never
  Incident incident{};
  std::int64_t warm_up_ms = 0;  // for how long a new replica is slower
  double warm_up_slowdown = 4;
  std::int64_t linger_ms = 0;  // for how long a removed replica stays a member, and keeps its partitions
  Handlers handlers{};
};

// The members of the group at one moment.
struct Consumers {
  std::int32_t working = 0;    // 0 during a rebalance
  std::int32_t warming = 0;    // of those
  std::int32_t lingering = 0;  // further members, which consume nothing
};

// How a trigger turns lag into its metrics.
struct LagTrigger {
  double lag_threshold = 10;
  bool reports_lag = true;  // the first metric is the lag; any other is the age of the oldest message
  bool capped = true;       // at partitions x lag_threshold
  bool capped_at_partitions_with_lag = false;
  bool even_distribution = false;
  bool pushes = false;  // activates without waiting for a poll
  scaling::DelayOptions delay{};
  bool lag_at_commit = false;  // Kafka: between commits, the lag that the last one left over counts
  bool is_kafka = false;       // The source measures rebalance pauses, and gets no reports from the members.
};

struct Policy {
  std::string name;
  scaling::ScaledObjectSpec spec;
  std::vector<LagTrigger> triggers;                 // one for each of spec.triggers
  std::optional<std::int32_t> manifest_replicas{};  // of the scale target, if the file has it
  std::int64_t commit_interval_ms = 0;              // the longest that a trigger names; 0: none does
  bool shared_queues = false;                       // POP: no partition limit and no rebalance
};

// The state after one HPA sync. A replay of readings knows no rates or ages.
struct Sample {
  std::int64_t at_ms = 0;
  std::optional<double> rate;
  std::optional<double> lag;
  std::optional<double> oldest_age_ms;
  std::int32_t replicas = 0;
};

}  // namespace gantry::workload_model
