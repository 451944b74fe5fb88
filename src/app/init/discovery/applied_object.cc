#include "init/discovery/applied_object.h"

#include <algorithm>
#include <ranges>

#include "base/parse_number.h"
#include "init/existing_hpa.h"
#include "yaml/writer.h"

namespace gantry::init {
namespace {

constexpr std::string_view kLeadingKeys[] = {
    "apiVersion", "kind", "type", "name", "namespace", "scaleTargetRef", "minReplicaCount", "maxReplicaCount"};

void sort_keys(yaml::Node& node) {
  std::ranges::sort(node.entries, {}, [](const yaml::Entry& entry) {
    return std::tuple(entry.key == "triggers", std::ranges::find(kLeadingKeys, entry.key), std::string_view(entry.key));
  });
  for (yaml::Entry& entry : node.entries) sort_keys(entry.value);
  for (yaml::Node& item : node.items) sort_keys(item);
}

}  // namespace

yaml::Node& make_path(yaml::Node& root, const NodePath& path) {
  yaml::Node* node = &root;
  for (const std::string& key : path) {
    node->kind = yaml::Node::Kind::mapping;
    const auto found = std::ranges::find(node->entries, key, &yaml::Entry::key);
    node = found == node->entries.end() ? &node->entries.emplace_back(key).value : &found->value;
  }
  return *node;
}

void set_text(yaml::Node& root, const NodePath& path, std::string text) {
  yaml::Node& node = make_path(root, path) = {};
  node.kind = yaml::Node::Kind::scalar;
  node.text = std::move(text);
}

void set_integer(yaml::Node& root, const NodePath& path, std::int32_t number) {
  set_text(root, path, std::to_string(number));
  make_path(root, path).type = yaml::Node::Type::integer;
}

std::string text_in_tree(const yaml::Node& root, const NodePath& path) {
  const yaml::Node* node = &root;
  for (const std::string& key : path) node = node_at(node, {key});
  return node == nullptr ? "" : node->text;
}

std::optional<std::int32_t> integer_in_tree(const yaml::Node& root, const NodePath& path) {
  return parse_number<std::int32_t>(text_in_tree(root, path));
}

void erase_key(yaml::Node& mapping, std::string_view key) {
  std::erase_if(mapping.entries, [key](const yaml::Entry& entry) { return entry.key == key; });
}

kube::Trigger trigger_in(const yaml::Node& node) {
  yaml::Reading ignored("");
  kube::Trigger trigger;
  kube::trigger_schema().read(ignored, node, trigger);
  return trigger;
}

std::vector<kube::Trigger> AppliedObject::triggers() const {
  const yaml::Node* list = node_at(&root, {"spec", "triggers"});
  if (list == nullptr) return {};
  return list->items | std::views::transform(trigger_in) | std::ranges::to<std::vector>();
}

std::int32_t AppliedObject::min_replicas() const {
  return integer_in_tree(root, {"spec", "minReplicaCount"}).value_or(0);
}

std::int32_t AppliedObject::max_replicas() const {
  return integer_in_tree(root, {"spec", "maxReplicaCount"}).value_or(kube::ScaledObject().max_replica_count);
}

std::string AppliedObject::yaml() const {
  yaml::Node sorted = root;
  sort_keys(sorted);
  std::string text;
  yaml::write_block(sorted, "", text);
  return text;
}

Result<AppliedObject> read_applied_object(std::string_view text, const std::string& file) {
  auto root = read_only_object(text, file, "ScaledObject", "scaledobject");
  if (!root) return std::unexpected(root.error());
  // KEDA adds an empty one when it first updates the object.
  const yaml::Node* modifiers = node_at(&*root, {"spec", "advanced", "scalingModifiers"});
  if (modifiers != nullptr && modifiers->entries.empty())
    erase_key(make_path(*root, {"spec", "advanced"}), "scalingModifiers");
  return AppliedObject{std::move(*root)};
}

}  // namespace gantry::init
