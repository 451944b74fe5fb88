#include "injection/pod.h"

#include <algorithm>
#include <boost/json/object.hpp>

#include "injection/checks.h"
#include "injection/containers.h"
#include "injection/istio.h"
#include "injection/tree.h"

namespace gantry::injection {
namespace {

using yaml::Node;

constexpr std::string_view kVariable = "NAMESRV_ADDR";

Result<std::string> string_value(std::string_view kind, std::string_view key, const Node& value) {
  if (value.kind == Node::Kind::null || (value.kind == Node::Kind::scalar && value.type == Node::Type::text))
    return value.text;
  return fail(Errc::invalid_argument, "{} {}: expected a string in quotes, got {}", kind, key, yaml::describe(value));
}

Result<Values> annotations_of(const Node& pod) {
  Values values;
  for (const yaml::Entry& entry : node_at(pod, {"metadata", "annotations"}).entries) {
    if (!entry.key.starts_with(kKeyPrefix)) continue;
    auto value = string_value("annotation", entry.key, entry.value);
    if (!value) return std::unexpected(value.error());
    values[entry.key.substr(kKeyPrefix.size())] = std::move(*value);
  }
  return values;
}

// A pod with pod-level resources has divided them among its containers, and the sidecar must fit within them.
Values defaults_for(const Node& pod, Values defaults) {
  for (const std::string name : {"cpu", "memory"}) {
    const auto has = [&](const char* kind) { return node_at(pod, {"spec", "resources", kind}).find(name) != nullptr; };
    if (has("limits")) defaults[name + "-limit"] = "";
    if (has("limits") || has("requests")) defaults[name + "-request"] = "0";
  }
  return defaults;
}

// Of the lists that injection changes.
Result<void> check_list(const Node& parent, std::string_view key) {
  const Node& list = node_at(parent, {key});
  const auto is_mapping = [](const Node& item) { return item.kind == Node::Kind::mapping; };
  if (list.kind == Node::Kind::null ||
      (list.kind == Node::Kind::sequence && std::ranges::all_of(list.items, is_mapping)))
    return {};
  return fail(Errc::invalid_argument, "{}: expected a list of mappings", key);
}

Result<void> check_lists(const Node& pod) {
  const Node& spec = node_at(pod, {"spec"});
  for (const std::string_view key : {"initContainers", "containers", "volumes"}) {
    if (auto checked = check_list(spec, key); !checked) return checked;
    for (const Node& item : items_at(spec, {key})) {
      if (auto checked = check_list(item, "env"); !checked) return checked;
    }
  }
  return {};
}

// Returns the address of the sidecar that it removed.
std::optional<std::string> remove_injection(Node& spec) {
  constexpr std::string_view kListen = "--listen=";
  std::optional<std::string> address;
  std::erase_if(list_in(spec, "initContainers"), [&](const Node& container) {
    const std::string_view name = text_at(container, {"name"});
    if (name != kSidecarName) return name == kCaptureName;
    for (const Node& argument : items_at(container, {"args"})) {
      if (argument.text.starts_with(kListen)) address = argument.text.substr(kListen.size());
    }
    return true;
  });
  if (!items_at(spec, {"volumes"}).empty()) {
    std::erase_if(list_in(spec, "volumes"),
                  [](const Node& volume) { return text_at(volume, {"name"}).starts_with(kVolumePrefix); });
  }
  return address;
}

struct VariableFindings {
  std::vector<std::string> bypassing;   // Containers with another address.
  std::vector<std::string> overridden;  // Containers whose envFrom could have had one.
};

void set_variable(Node& container, const std::string& address, const std::optional<std::string>& earlier_address,
                  VariableFindings& findings) {
  const std::string name(text_at(container, {"name"}));
  const Node ours = to_node(boost::json::object{{"name", kVariable}, {"value", address}});
  std::vector<Node>& env = list_in(container, "env");
  bool found = false;
  for (Node& variable : env) {
    if (text_at(variable, {"name"}) != kVariable) continue;
    found = true;
    const std::string_view value = text_at(variable, {"value"});
    if (value == address) continue;
    if (value == earlier_address) {
      const int line = variable.line;
      variable = ours;
      variable.line = line;
    } else {
      findings.bypassing.push_back(name);
    }
  }
  if (found) return;
  // In front, because $(NAMESRV_ADDR) in another variable expands only to an earlier one.
  env.insert(env.begin(), ours);
  const auto can_supply = [](const Node& source) { return kVariable.starts_with(text_at(source, {"prefix"})); };
  if (std::ranges::any_of(items_at(container, {"envFrom"}), can_supply)) findings.overridden.push_back(name);
}

void insert_at(Node& spec, std::string_view key, std::size_t index, const boost::json::array& items) {
  if (items.empty()) return;
  const Node added = to_node(items);
  std::vector<Node>& list = list_in(spec, key);
  list.insert(list.begin() + static_cast<std::ptrdiff_t>(index), added.items.begin(), added.items.end());
}

}  // namespace

Result<std::vector<std::string>> inject_pod(Node& pod, const Options& options) {
  std::vector<std::string> warnings;
  const Node* label_node = node_at(pod, {"metadata", "labels"}).find(kLabel);
  if (label_node == nullptr) return warnings;
  const auto label = string_value("label", kLabel, *label_node);
  if (!label) return std::unexpected(label.error());
  if (*label == "false") return warnings;
  if (*label != "true") return fail(Errc::invalid_argument, "label {}: expected true or false", kLabel);

  const auto annotations = annotations_of(pod);
  if (!annotations) return std::unexpected(annotations.error());
  auto settings = Settings::resolve(*annotations, defaults_for(pod, options.defaults));
  if (!settings) return std::unexpected(settings.error());
  if (const auto checked = check_lists(pod); !checked) return std::unexpected(checked.error());

  Node& spec = std::ranges::find(pod.entries, "spec", &yaml::Entry::key)->value;
  const auto earlier_address = remove_injection(spec);
  VariableFindings findings;
  for (const std::string_view list : {"initContainers", "containers"}) {
    for (Node& container : list_in(spec, list)) set_variable(container, settings->address(), earlier_address, findings);
  }
  if (settings->is_on("capture")) findings.bypassing.clear();
  if (const auto checked = check_conflicts(spec, *settings, findings.bypassing); !checked)
    return std::unexpected(checked.error());
  settings->set("broker-ports", broker_port_range(spec, *settings, options));

  // As early as possible, so that the other init containers and sidecars start after the proxy and stop before it.
  insert_at(spec, "initContainers", containers_before_sidecar(spec),
            init_containers(*settings, options, mesh_user(spec, *settings)));
  insert_at(spec, "volumes", 0, secret_volumes(*settings));

  for (const std::string& name : findings.bypassing)
    warnings.push_back(fmt::format("container {} has its own NAMESRV_ADDR, and may bypass the sidecar", name));
  for (const std::string& name : findings.overridden) {
    warnings.push_back(
        fmt::format("container {} has envFrom; the address of the sidecar overrides a NAMESRV_ADDR there", name));
  }
  return warnings;
}

}  // namespace gantry::injection
