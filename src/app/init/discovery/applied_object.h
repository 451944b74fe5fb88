// A ScaledObject as a tree, so that `init` can change single values and print the rest as it is. Pure.
//
// Unlike kube::ScaledObject, it keeps formulas and the fields of newer versions of KEDA.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "kube/trigger.h"
#include "yaml/node.h"

namespace gantry::init {

// The keys that lead to a node through nested mappings.
using NodePath = std::vector<std::string>;

// These create the mappings on the path that are missing.
yaml::Node& make_path(yaml::Node& root, const NodePath& path);
void set_text(yaml::Node& root, const NodePath& path, std::string text);
void set_integer(yaml::Node& root, const NodePath& path, std::int32_t number);

// These return nothing if the path is missing.
std::string text_in_tree(const yaml::Node& root, const NodePath& path);
std::optional<std::int32_t> integer_in_tree(const yaml::Node& root, const NodePath& path);

void erase_key(yaml::Node& mapping, std::string_view key);

// Fields that the reader does not know are ignored.
kube::Trigger trigger_in(const yaml::Node& node);

struct AppliedObject {
  yaml::Node root;

  std::vector<yaml::Node>& trigger_nodes() { return make_path(root, {"spec", "triggers"}).items; }
  std::vector<kube::Trigger> triggers() const;
  std::int32_t min_replicas() const;
  std::int32_t max_replicas() const;

  // Equal objects give the same bytes, whatever the order of their keys. The text ends with the list of triggers.
  std::string yaml() const;
};

// Reads YAML or JSON. Errors: invalid_argument; they may quote the text.
Result<AppliedObject> read_applied_object(std::string_view text, const std::string& file);

}  // namespace gantry::init
