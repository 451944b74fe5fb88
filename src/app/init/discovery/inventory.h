// What `init` keeps of a Kubernetes cluster's objects. It has no environment, command or annotation of a pod.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <istream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"

namespace gantry::init {

// The resources that `kubectl get` must list, and those of Argo's if it is installed.
inline constexpr std::string_view kInventoryKinds =
    "pods,replicasets,deployments,statefulsets,services,hpa,scaledobjects";

struct ObjectId {
  std::string namespace_name;
  std::string name;
  std::string kind;

  auto operator<=>(const ObjectId&) const = default;
};

// "Deployment shop/billing"
std::string to_string(const ObjectId& id);

// Sorted hashes of labels, which take a tenth of the memory of their text.
using LabelHashes = std::vector<std::size_t>;

// What a port's number and name say about its protocol.
enum class PortUse { web, other, kafka };

// A running pod. One on its node's network is left out, because its address and host name are the node's.
struct RunningPod {
  ObjectId owner;  // Its kind is empty if the pod has no controller.
  std::string name;
  std::string host_name;
  std::vector<std::string> addresses;  // as normal_host() spells them
  LabelHashes labels;
  std::int64_t cpu_request_millicores = 0;
  bool is_ready = false;           // and not terminating
  bool has_only_proxies = false;   // Each container has the image of a well-known proxy.
  std::optional<PortUse> ports{};  // the last in PortUse that a container declares
  bool has_request_port = false;   // A container declares a port that is not named for monitoring.
  bool has_grpc_port = false;
  std::string node_address{};  // as normal_host() spells it
};

struct KubeWorkload {
  std::string api_version;
  std::int32_t replicas = 1;
  std::string owner_kind;  // empty: no object owns it
  std::string owner{};     // as API_VERSION/KIND/NAME
};

struct KubeService {
  std::string name;
  LabelHashes selector;
  PortUse ports = PortUse::web;  // the last in PortUse that it has
  bool has_ports = false;
  bool has_request_port = false;  // one that is not named for monitoring
};

struct KubeAutoscaler {
  ObjectId id;
  std::string owner_kind;  // as above
  std::string json;        // without its status, KEDA's pause annotations, and what tools add to track it
  bool is_paused = false;
  bool is_of_helm = false;
  bool has_trigger_of_gantry = false;
};

struct Inventory {
  std::vector<RunningPod> pods;
  std::map<ObjectId, ObjectId> replica_set_owners;      // One whose owner is unknown stands for itself.
  std::map<ObjectId, KubeWorkload> workloads;           // Deployments, StatefulSets and Argo's Rollouts
  std::multimap<std::string, KubeService> services;     // by namespace
  std::multimap<ObjectId, KubeAutoscaler> autoscalers;  // HPAs and ScaledObjects, by their target
  std::map<ObjectId, std::string> custom_controllers;   // the apiVersion of other custom resources that control pods
  bool has_services = false;                            // also if none of them has a selector

  // The object that controls the pod, through its ReplicaSet if that is known.
  ObjectId workload_of(const RunningPod& pod) const;
  std::vector<const KubeService*> services_of(const RunningPod& pod) const;
};

// One spelling for each IP address. Other text is returned in lower case.
std::string normal_host(const std::string& text);

// Ignores an object of a kind that the inventory does not keep. Errors: invalid_argument; they never quote the object.
Result<void> add_to_inventory(const boost::json::value& object, Inventory& inventory);

// Reads the output of `kubectl get -o json`. Errors: invalid_argument; they never quote the input.
Result<Inventory> read_inventory(std::istream& input);

}  // namespace gantry::init
