// The trigger metadata that our scaler understands, out of the string map that KEDA hands to an external scaler. The
// same function serves YAML on this machine and gRPC calls of a cluster, so both refuse the same things.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backlog/filter.h"
#include "triggers/definition.h"

namespace gantry::source_rocketmq {

// The option `classic` means `auto`: a group is classic unless its brokers show POP.
enum class ConsumeMode { automatic, pop };

// What a queue without a committed offset counts as: its whole backlog (earliest) or nothing (latest).
enum class OffsetResetPolicy { earliest, latest };

struct RocketmqTriggerMetadata {
  std::vector<std::string> name_servers;  // "host:port", in the order given
  std::vector<std::string> topics;        // at least one, from topic or topics
  std::string consumer_group;
  std::string rocketmq_namespace;             // empty: none
  std::string namespace_v2;                   // empty: none
  std::int64_t lag_threshold = 10;            // messages a replica, as KEDA's Kafka scaler has it
  std::int64_t activation_lag_threshold = 0;  // active when the lag is strictly greater
  std::optional<std::int64_t> lag_seconds_threshold;
  ConsumeMode mode = ConsumeMode::automatic;
  std::optional<lag::MessageFilter> filter;  // from tagFilter or sqlFilter; empty: the group's subscription
  std::set<std::string> expected_brokers;
  bool include_retry = true;  // messages that wait for a retry need a consumer too
  // Those that a consumer has and has not acknowledged; false: for jobs that are counted beside them ("accurate").
  bool include_in_flight = true;
  bool include_delayed = false;
  bool consumer_reports = true;
  bool daily_visit = true;
  OffsetResetPolicy offset_reset_policy = OffsetResetPolicy::earliest;  // else a new group never wakes from zero
  bool allow_idle_consumers = false;  // false: no more replicas than queues, for classic consumers
  bool limit_to_queues_with_lag = false;
  bool exclude_persistent_lag = false;
  bool scale_to_zero_on_invalid_offset = false;
  bool starts_jobs = false;  // Then the queues without a commit count 1 together, so that one job runs at a time.
  bool ensure_even_distribution_of_queues = false;
  bool tls = false;
  bool acl = false;         // authMode: acl
  std::string credentials;  // name of credentials in the scaler's own configuration
  // Of the object that the trigger is of; no option: who is asked knows it. nullopt: its own configuration.
  std::optional<std::string> object_namespace;
  std::string access_key, secret_key;  // from …FromEnv only: they do not belong into a manifest
};

// Reports all problems, not only the first. The text of secretKey never appears in one.
triggers::Parsed<RocketmqTriggerMetadata> parse_rocketmq_trigger(const triggers::TriggerDefinition& definition);

}  // namespace gantry::source_rocketmq
