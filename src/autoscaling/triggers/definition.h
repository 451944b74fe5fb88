// A trigger as plain values: what the user wrote, and what its source makes of that without any I/O.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "scaling/delay_options.h"
#include "scaling/spec.h"

namespace gantry::triggers {

using Parameters = std::map<std::string, std::string>;

// The metrics of every source that measures consumer lag.
inline constexpr std::string_view kLagMetric = "lag";                 // messages
inline constexpr std::string_view kLagSecondsMetric = "lag-seconds";  // age of the oldest one, with lagSecondsThreshold

// The source of an external trigger that has no `source` option.
inline constexpr std::string_view kDefaultSource = "rocketmq";

struct TriggerDefinition {
  std::string source;  // a SourceType::name
  // The options, without `source`. As KEDA sends them: a key `xFromEnv` holds the value of its variable.
  Parameters metadata{};
  // `xFromEnv` keys that are not in `metadata` because the scale target has no such variable.
  std::set<std::string> unresolved{};
  // From a TriggerAuthentication. Only `gantry up` has these: KEDA does not send them to an external scaler.
  Parameters authentication{};
  // The namespace of the ScaledObject that KEDA asks about. Empty when the operator of this process wrote the trigger.
  std::optional<std::string> object_namespace{};
  // The target is in an HPA, so thresholds are optional. Without one, the value is not capped at the partition count.
  bool target_in_hpa = false;
  // Read everything that a dashboard shows (ages, consumers), not only what the trigger's options need.
  bool with_details = false;
  bool is_read_once = false;     // by a command, so a reading waits for what a server would request in the background
  bool is_observed = false;      // It scales nothing.
  bool learns_capacity = false;  // It has a delay target without replicaCapacity.
  std::string object_name{};     // of the ScaledObject, ScaledJob or HPA; empty if it is unknown
  bool is_kedas_type = false;    // Its `type` names one of KEDA's own scalers, whose rules then apply.

  // Only a trusted trigger may name local files. Anyone who can create a ScaledObject can write an untrusted one.
  bool trusted() const { return !object_namespace; }
};

// The definition of an external trigger or a configured metric, which selects its source with the `source` option.
TriggerDefinition external_definition(Parameters metadata);

// Identifies a trigger from one request to the next, without keeping the credentials in its options.
std::size_t hash_of(const TriggerDefinition& definition);

struct OptionProblem {
  std::string key;      // the option as written; empty when the problem is about no single option
  std::string message;  // "expected a positive integer, got \"5x\""; never contains a secret
};

// A value, or every problem that was found.
template <class T>
using Parsed = std::expected<T, std::vector<OptionProblem>>;

// "key: message; key: message"
std::string to_string(const std::vector<OptionProblem>& problems);

// A topic and a consumer group under the names that the broker uses.
struct Subscription {
  std::string topic;
  std::string group;

  bool operator==(const Subscription&) const = default;
};

struct TriggerInfo {
  std::string source;
  std::vector<scaling::MetricSpec> metrics;  // at least one, the main one first; all of TargetType::average_value
  double activation_threshold = 0;
  std::vector<std::string> addresses;  // "host:port" of each server that the options name, in their order
  std::string subject;                 // what is read, when that is no consumer group: a query, a schedule

  // The rest is for sources of consumer lag.
  std::vector<std::string> topics;  // as written; empty: every topic that the group consumes
  std::string consumer_group;
  std::vector<Subscription> subscriptions;  // one for each of `topics`
  bool shared_queues = false;               // the options say that all consumers read all queues (RocketMQ's POP)
  scaling::DelayOptions delay{};            // a source sets only the commit interval; see delay_options.h
  double group_share = 1;                   // the option groupShare; see group_share.h
};

// One spelling for a list of servers: each once, in lower case, sorted, "host:port;host:port".
std::string normal_addresses(std::string_view text);
std::string normal_addresses(const std::vector<std::string>& addresses);

}  // namespace gantry::triggers
