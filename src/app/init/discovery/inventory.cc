#include "init/discovery/inventory.h"

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <cmath>
#include <set>
#include <span>

#include "base/json_members.h"
#include "base/json_text.h"
#include "base/letter_case.h"
#include "init/discovery/applied_object.h"
#include "init/discovery/gateways.h"
#include "init/discovery/json_items.h"
#include "init/kept_trigger.h"
#include "kube/quantity.h"

namespace gantry::init {
namespace {

using Json = boost::json::value;

// These return nothing where the pointer does not lead to a value of their type.
std::string text_at(const Json& parent, std::string_view pointer) {
  return std::string(json_string(value_at(parent, pointer)));
}

std::optional<std::int64_t> integer_at(const Json& parent, std::string_view pointer) {
  const Json& found = value_at(parent, pointer);
  return found.is_int64() ? std::optional(found.get_int64()) : std::nullopt;
}

std::span<const Json> list_at(const Json& parent, std::string_view pointer) {
  const Json& found = value_at(parent, pointer);
  if (!found.is_array()) return {};
  return {found.get_array().data(), found.get_array().size()};
}

LabelHashes label_hashes(const Json& labels) {
  LabelHashes hashes;
  if (!labels.is_object()) return hashes;
  hashes.reserve(labels.get_object().size());
  for (const auto& label : labels.get_object())
    hashes.push_back(std::hash<std::string>()(std::string(label.key()) + "=" + text_at(label.value(), "")));
  std::ranges::sort(hashes);
  return hashes;
}

// Names become parts of file names and of printed commands.
bool is_object_name(std::string_view name) {
  constexpr std::size_t kNameSizeMax = 253;
  return !name.empty() && name.size() <= kNameSizeMax && name.front() != '.' && name.front() != '-' &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == std::string_view::npos;
}

ObjectId controller_of(const Json& object, const ObjectId& id, Inventory& inventory) {
  for (const Json& owner : list_at(object, "/metadata/ownerReferences")) {
    if (value_at(owner, "/controller") != Json(true)) continue;
    ObjectId controller{id.namespace_name, text_at(owner, "/name"), text_at(owner, "/kind")};
    const std::string version = text_at(owner, "/apiVersion");
    // The API group of a custom resource is a domain.
    if (version.contains('.') && controller.kind != "Rollout") inventory.custom_controllers[controller] = version;
    return controller;
  }
  return {id.namespace_name, "", ""};
}

// Some operators do not mark themselves as the controller.
std::string any_owner_kind(const Json& object) { return text_at(object, "/metadata/ownerReferences/0/kind"); }

std::int64_t cpu_request_millicores(const Json& resources_owner) {
  constexpr double kCoresMax = 1e6;
  const Json& written = value_at(resources_owner, "/resources/requests/cpu");
  const auto cores = kube::parse_quantity(written.is_number() ? json_text(written) : text_at(written, ""));
  return cores ? std::llround(std::clamp(cores->value, 0.0, kCoresMax) * 1'000) : 0;
}

void add_containers(const Json& spec, RunningPod& pod) {
  std::vector<const Json*> running;
  for (const Json& container : list_at(spec, "/containers")) running.push_back(&container);
  for (const Json& container : list_at(spec, "/initContainers")) {
    if (text_at(container, "/restartPolicy") == "Always") running.push_back(&container);  // a sidecar
  }
  pod.has_only_proxies = !running.empty();
  for (const Json* container : running) {
    pod.cpu_request_millicores += cpu_request_millicores(*container);
    pod.has_only_proxies &= is_proxy_image(text_at(*container, "/image"));
    for (const Json& port : list_at(*container, "/ports")) {
      const std::string name = text_at(port, "/name");
      const PortUse use = port_use(integer_at(port, "/containerPort").value_or(0), name);
      pod.ports = std::max(use, pod.ports.value_or(use));
      if (is_monitoring_port(name)) continue;
      pod.has_request_port = true;
      pod.has_grpc_port |= name.starts_with("grpc");
    }
  }
  // A request of the whole pod replaces those of its containers.
  if (const std::int64_t whole = cpu_request_millicores(spec); whole > 0) pod.cpu_request_millicores = whole;
}

void add_pod(const Json& object, const ObjectId& id, Inventory& inventory) {
  if (text_at(object, "/status/phase") != "Running" || value_at(object, "/spec/hostNetwork") == Json(true)) return;
  RunningPod& pod = inventory.pods.emplace_back();
  pod.owner = controller_of(object, id, inventory);
  if (pod.owner.kind == "ReplicaSet") inventory.replica_set_owners.try_emplace(pod.owner, pod.owner);
  pod.name = id.name;
  pod.host_name = text_at(object, "/spec/hostname");
  if (pod.host_name.empty()) pod.host_name = id.name;
  std::set<std::string> addresses{normal_host(text_at(object, "/status/podIP"))};
  for (const Json& address : list_at(object, "/status/podIPs")) addresses.insert(normal_host(text_at(address, "/ip")));
  addresses.erase("");
  pod.addresses.assign(addresses.begin(), addresses.end());
  pod.node_address = normal_host(text_at(object, "/status/hostIP"));
  pod.labels = label_hashes(value_at(object, "/metadata/labels"));
  const auto is_ready = [](const Json& one) {
    return text_at(one, "/type") == "Ready" && text_at(one, "/status") == "True";
  };
  pod.is_ready = std::ranges::any_of(list_at(object, "/status/conditions"), is_ready) &&
                 value_at(object, "/metadata/deletionTimestamp").is_null();
  add_containers(value_at(object, "/spec"), pod);
}

// A Deployment keeps ten empty ReplicaSets, which would take more memory than its pods. One matters only while a pod of it
// terminates, and kubectl lists the pods first.
void add_replica_set(const Json& object, const ObjectId& id, Inventory& inventory) {
  if (integer_at(object, "/spec/replicas") == 0 && !inventory.replica_set_owners.contains(id)) return;
  const ObjectId owner = controller_of(object, id, inventory);
  if (!owner.kind.empty()) inventory.replica_set_owners[id] = owner;
}

void add_workload(const Json& object, const ObjectId& id, Inventory& inventory) {
  constexpr std::int64_t kReplicasMax = 1'000'000;
  const std::int64_t replicas = integer_at(object, "/spec/replicas").value_or(1);
  inventory.workloads[id] = {.api_version = text_at(object, "/apiVersion"),
                             .replicas = static_cast<std::int32_t>(std::clamp<std::int64_t>(replicas, 0, kReplicasMax)),
                             .owner_kind = any_owner_kind(object)};
  if (const Json& owner = value_at(object, "/metadata/ownerReferences/0"); owner.is_object()) {
    inventory.workloads[id].owner =
        fmt::format("{}/{}/{}", text_at(owner, "/apiVersion"), text_at(owner, "/kind"), text_at(owner, "/name"));
  }
}

void add_service(const Json& object, const ObjectId& id, Inventory& inventory) {
  inventory.has_services = true;
  KubeService service{id.name, label_hashes(value_at(object, "/spec/selector"))};
  for (const Json& port : list_at(object, "/spec/ports")) {
    const std::string name = text_at(port, "/name") + " " + text_at(port, "/appProtocol");
    service.ports = std::max(service.ports, port_use(integer_at(port, "/port").value_or(0), name));
    service.has_ports = true;
    const std::string own_name = text_at(port, "/name");
    service.has_request_port |= !is_monitoring_port(own_name.empty() ? text_at(port, "/targetPort") : own_name);
  }
  if (!service.selector.empty()) inventory.services.emplace(id.namespace_name, std::move(service));
}

// Labels and annotations that start with these describe a moment, or tie the object to the tool that deployed it.
constexpr std::string_view kPauseAnnotation = "autoscaling.keda.sh/paused";
constexpr std::string_view kTransientKeys[] = {kPauseAnnotation,
                                               "applyset.kubernetes.io/",
                                               "argocd.argoproj.io/installation-id",
                                               "argocd.argoproj.io/instance",
                                               "argocd.argoproj.io/tracking-id",
                                               "autoscaling.keda.sh/force-activation",
                                               "config.k8s.io/owning-inventory",
                                               "kapp.k14s.io/app",
                                               "kapp.k14s.io/association",
                                               "kapp.k14s.io/identity",
                                               "kapp.k14s.io/original",
                                               "kubectl.kubernetes.io/last-applied-configuration",
                                               "kustomize.toolkit.fluxcd.io/name",
                                               "objectset.rio.cattle.io/",
                                               "scaledobject.keda.sh/name"};

boost::json::object lasting_entries(const Json& entries) {
  boost::json::object lasting;
  if (!entries.is_object()) return lasting;
  for (const auto& entry : entries.get_object()) {
    const auto is_start = [&](std::string_view start) { return std::string_view(entry.key()).starts_with(start); };
    if (std::ranges::none_of(kTransientKeys, is_start)) lasting.emplace(entry.key(), entry.value());
  }
  return lasting;
}

bool has_pause_annotation(const Json& object) {
  const Json& annotations = value_at(object, "/metadata/annotations");
  return annotations.is_object() && std::ranges::any_of(annotations.get_object(), [](const auto& entry) {
           return std::string_view(entry.key()).starts_with(kPauseAnnotation) && text_at(entry.value(), "") != "false";
         });
}

// A chart that Argo CD renders has only the label.
bool belongs_to_helm(const Json& object) {
  return !text_at(object, "/metadata/annotations/meta.helm.sh~1release-name").empty() ||
         text_at(object, "/metadata/labels/app.kubernetes.io~1managed-by") == "Helm";
}

bool has_gantry_trigger(const Json& object) {
  return std::ranges::any_of(list_at(object, "/spec/triggers"), [](const Json& trigger) {
    const yaml::Documents read = yaml::read_documents(json_text(trigger), "");
    return !read.documents.empty() && is_trigger_of_gantry(trigger_in(read.documents.front()));
  });
}

void add_autoscaler(const Json& object, const ObjectId& id, Inventory& inventory) {
  ObjectId target{id.namespace_name, text_at(object, "/spec/scaleTargetRef/name"),
                  text_at(object, "/spec/scaleTargetRef/kind")};
  if (target.kind.empty()) target.kind = "Deployment";
  for (const char* kind : {"Deployment", "StatefulSet", "Rollout"}) {
    if (target.kind == lowered(kind)) target.kind = kind;
  }
  const auto [first, last] = inventory.autoscalers.equal_range(target);
  const auto repeated = std::find_if(first, last, [&](const auto& known) { return known.second.id == id; });
  if (repeated != last) inventory.autoscalers.erase(repeated);

  boost::json::object metadata{{"name", id.name}, {"namespace", id.namespace_name}};
  for (const char* key : {"labels", "annotations"}) {
    boost::json::object entries = lasting_entries(value_at(object, fmt::format("/metadata/{}", key)));
    if (!entries.empty()) metadata[key] = std::move(entries);
  }
  const boost::json::object kept{{"apiVersion", text_at(object, "/apiVersion")},
                                 {"kind", id.kind},
                                 {"metadata", metadata},
                                 {"spec", value_at(object, "/spec")}};
  inventory.autoscalers.emplace(
      std::move(target), KubeAutoscaler{id, any_owner_kind(object), json_text(kept), has_pause_annotation(object),
                                        belongs_to_helm(object), has_gantry_trigger(object)});
}

struct InventoryKind {
  std::string_view api_group;  // Other groups have kinds of the same names, such as Knative's Service.
  std::string_view kind;
  void (*add)(const Json&, const ObjectId&, Inventory&);
};

constexpr InventoryKind kKeptKinds[] = {
    {"", "Pod", add_pod},
    {"", "Service", add_service},
    {"apps", "ReplicaSet", add_replica_set},
    {"apps", "Deployment", add_workload},
    {"apps", "StatefulSet", add_workload},
    {"argoproj.io", "Rollout", add_workload},
    {"autoscaling", "HorizontalPodAutoscaler", add_autoscaler},
    {"keda.sh", "ScaledObject", add_autoscaler},
};

// The outputs of several commands can list a pod twice.
void remove_repeated_pods(std::vector<RunningPod>& pods) {
  const auto name = [](const RunningPod& pod) { return std::tie(pod.owner.namespace_name, pod.name); };
  std::ranges::sort(pods, {}, name);
  const auto repeated = std::ranges::unique(pods, {}, name);
  pods.erase(repeated.begin(), repeated.end());
}

}  // namespace

std::string to_string(const ObjectId& id) { return fmt::format("{} {}/{}", id.kind, id.namespace_name, id.name); }

ObjectId Inventory::workload_of(const RunningPod& pod) const {
  const auto owner = replica_set_owners.find(pod.owner);
  return owner == replica_set_owners.end() ? pod.owner : owner->second;
}

std::vector<const KubeService*> Inventory::services_of(const RunningPod& pod) const {
  std::vector<const KubeService*> selecting;
  for (auto [service, last] = services.equal_range(pod.owner.namespace_name); service != last; ++service) {
    if (std::ranges::includes(pod.labels, service->second.selector)) selecting.push_back(&service->second);
  }
  return selecting;
}

std::string normal_host(const std::string& text) {
  namespace ip = boost::asio::ip;
  boost::system::error_code is_a_name;
  const ip::address address = ip::make_address(text.substr(0, text.find('%')), is_a_name);
  if (is_a_name) return lowered(text);
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return ip::make_address_v4(ip::v4_mapped, address.to_v6()).to_string();
  return address.to_string();
}

Result<void> add_to_inventory(const Json& object, Inventory& inventory) {
  const ObjectId id{text_at(object, "/metadata/namespace"), text_at(object, "/metadata/name"),
                    text_at(object, "/kind")};
  const std::string version = text_at(object, "/apiVersion");
  if (id.kind.empty() || version.empty())
    return fail(Errc::invalid_argument,
                "expected an object with apiVersion and kind, as `kubectl get -o json` prints it");
  const std::string api_group = version.contains('/') ? version.substr(0, version.find('/')) : "";
  for (const InventoryKind& kept : kKeptKinds) {
    if (kept.api_group != api_group || kept.kind != id.kind) continue;
    if (!is_object_name(id.name) || !is_object_name(id.namespace_name))
      return fail(Errc::invalid_argument, "expected a {} with a valid name and namespace", kept.kind);
    if (const Json& replicas = value_at(object, "/spec/replicas"); !replicas.is_null() && !replicas.is_int64())
      return fail(Errc::invalid_argument, "expected a whole number in spec.replicas");
    kept.add(object, id, inventory);
  }
  return {};
}

Result<Inventory> read_inventory(std::istream& input) {
  Inventory inventory;
  const auto read = read_json_items(
      input, [&](boost::json::object& item) { return add_to_inventory(Json(std::move(item)), inventory); });
  if (!read) return std::unexpected(read.error());
  if (inventory.workloads.empty()) {
    return fail(Errc::invalid_argument, "has no Deployment, StatefulSet or Rollout; pass `kubectl get {} -A -o json`",
                kInventoryKinds);
  }
  remove_repeated_pods(inventory.pods);
  return inventory;
}

}  // namespace gantry::init
