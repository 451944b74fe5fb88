#include "init/values_merge.h"

#include <algorithm>
#include <ranges>

#include "init/yaml_files.h"
#include "yaml/writer.h"

namespace gantry::init {
namespace {

using yaml::Node;

std::string block_text(const Node& node) {
  std::string text;
  yaml::write_block(node, "", text);
  return text;
}

std::string identity_of(const Node& item) {
  const Node* name = item.find("name");
  return block_text(name == nullptr ? item : *name);
}

void merge_node(Node& kept, const Node& added) {
  if (kept.kind == Node::Kind::null) kept = added;
  if (kept.kind != added.kind) return;
  for (const Node& item : added.items) {
    const auto same = std::ranges::find(kept.items, identity_of(item), identity_of);
    if (same == kept.items.end()) {
      kept.items.push_back(item);
    } else if (item.find("metadata") != nullptr) {  // The options of a metric must match its new HPA.
      *same = item;
    }
  }
  for (const yaml::Entry& entry : added.entries) {
    const auto same = std::ranges::find(kept.entries, entry.key, &yaml::Entry::key);
    if (same == kept.entries.end()) {
      kept.entries.push_back(entry);
    } else {
      merge_node(same->value, entry.value);
    }
  }
}

// The unindented comments, each once. They say which Secrets to create.
std::string comment_lines(const std::string& text) {
  std::string comments;
  for (const auto range : std::views::split(text, '\n')) {
    const std::string line = std::string(range.begin(), range.end()) + '\n';
    if (line.starts_with('#') && !comments.contains(line)) comments += line;
  }
  return comments;
}

}  // namespace

Result<std::string> merge_values(std::string_view existing, const std::string& added, const std::string& file) {
  if (existing.empty()) return added;
  // values.yaml is a common name.
  if (!existing.starts_with(kGeneratedMark))
    return fail(Errc::invalid_argument, "{} exists and is not from gantry init; choose another name", file);
  yaml::Documents read = yaml::read_documents(existing, file);
  if (!read.problems.empty()) return std::unexpected(yaml::to_error(read.problems));
  if (read.documents.empty()) return added;
  if (read.documents.size() > 1 || read.documents.front().kind != Node::Kind::mapping ||
      read.documents.front().find("apiVersion") != nullptr)
    return fail(Errc::invalid_argument, "{} exists and holds no chart values; choose another name", file);
  Node merged = std::move(read.documents.front());
  const yaml::Documents fresh = yaml::read_documents(added, "the new values");
  if (!fresh.problems.empty()) return std::unexpected(yaml::to_error(fresh.problems));
  merge_node(merged, fresh.documents.front());
  const std::string comments = comment_lines(std::string(existing) + '\n' + added);
  const bool adds_nothing =
      block_text(merged) == block_text(fresh.documents.front()) && comments == comment_lines(added);
  return adds_nothing ? added : comments + block_text(merged);
}

}  // namespace gantry::init
