// The triggers that a workload has already, and which groups they count. Pure.
#pragma once

#include <string>
#include <vector>

#include "kube/trigger.h"

namespace gantry::init {

struct KeptTrigger {
  kube::Trigger parsed;
  std::string yaml{};  // its lines in a generated manifest
};

struct BrokerCluster {
  bool is_kafka = false;
  std::string addresses;  // a list; a trigger that has one of them reads this cluster
};

bool is_trigger_of_gantry(const kube::Trigger& trigger);
bool is_kafka_trigger_of_keda(const kube::Trigger& trigger);

// With RocketMQ's namespace. Empty if the trigger names none.
std::string group_of(const kube::Trigger& trigger);

// False if the trigger takes its addresses from the pod's environment.
bool reads_cluster(const kube::Trigger& trigger, const BrokerCluster& cluster);

// A trigger that takes its addresses from the pod's environment counts the group of its name in any cluster.
bool counts_group(const kube::Trigger& trigger, const BrokerCluster& cluster, const std::string& group);

// Whether they have one name, or count one group.
bool is_same_trigger(const kube::Trigger& one, const kube::Trigger& other);

// One for each of the triggers that may hold a secret, for output that copies them.
std::vector<std::string> warnings_of_secrets(const std::vector<kube::Trigger>& triggers);

}  // namespace gantry::init
