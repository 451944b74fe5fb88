// Chooses a group's autoscaling settings from its facts, each with a reason. Pure.
//
// Where a fact is unknown, the choice is the one that costs replicas, not messages.
#pragma once

#include "init/group_watch.h"

namespace gantry::init {

// How the scaler reaches the cluster. It holds no secret.
struct ClusterAccess {
  std::string addresses;  // of the name servers or bootstrap servers, in the trigger's syntax
  bool tls = false;
  std::string credentials;  // a name; empty: none are needed
  bool private_ca = false;  // RocketMQ only: for Kafka, the CA is part of the credentials
  std::string namespace_v2{};
};

// The user's choices. What is empty is derived or assumed.
struct Request {
  std::string api_version = "apps/v1";
  std::string kind = "Deployment";
  std::string name;
  std::string namespace_;  // empty: that of kubectl's context
  bool hpa = false;
  std::string scaler_address = "gantry-scaler.gantry-system:6000";
  std::string authentication;  // holds KEDA's certificates for the scaler; empty: none are needed
  bool is_cluster_authentication = false;
  ClusterAccess access;
  bool names_topics = false;
  bool omits_topics = false;  // as the trigger of KEDA that is replaced
  std::optional<std::int64_t> target_delay_ms;
  std::optional<double> capacity;
  std::optional<std::int32_t> min_replicas;
  std::optional<std::int32_t> max_replicas;
  std::optional<std::int32_t> replicas;  // today's
  std::optional<std::int32_t> consumers_per_replica;
  std::string offset_reset_policy;  // of Kafka consumers
  bool idles_at_zero = false;       // The existing ScaledObject has an idleReplicaCount of 0.
};

template <class T>
struct Reasoned {
  T value{};
  std::string reason;  // starts with "ASSUMED" if no fact or flag supports the value
  bool is_from_option = false;
};

struct TriggerOption {
  std::string name;
  std::optional<std::string> value;  // empty: the option is left out, for `reason`
  std::string reason;
};

using TriggerOptions = std::vector<TriggerOption>;  // without scalerAddress

// For one consumer group.
struct Proposal {
  Reasoned<std::int32_t> min_replicas;
  Reasoned<std::int32_t> max_replicas;
  std::int32_t useful_replicas = 0;  // more would be idle in this group
  std::string maximum_warning;       // applies only if no other group can use more replicas
  std::int64_t lag_threshold = 0;
  std::int64_t commit_interval_s = 0;
  std::optional<double> capacity;
  std::optional<std::int32_t> replicas_today;
  TriggerOptions trigger;
  std::string trigger_name;  // of the trigger that a takeover replaces; may be empty
  std::vector<std::string> warnings;
};

int consumers_per_replica(const Request& request, const GroupFacts& facts);

// The errors of propose() that do not depend on measurements, so that they need not wait for the watch.
Result<void> check_request(const Request& request, const GroupFacts& facts);

Result<Proposal> propose(const Request& request, const GroupFacts& facts, const Measurements& measured);

}  // namespace gantry::init
