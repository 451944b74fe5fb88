// A manifest for `gantry inject`. What is accepted can be injected again without a change, and the YAML writer's text
// reads back as the tree that it was given.
#include "base/utf8.h"
#include "fuzz.h"
#include "injection/manifests.h"
#include "injection/tree.h"
#include "injection/yaml_writer.h"
#include "yaml/kubectl_yaml.h"

namespace injection = gantry::injection;
namespace yaml = gantry::yaml;

namespace {

// yaml-cpp reads the escapes \N and \_ as single bytes. The writer gives them back as the characters that they mean.
void restore_characters(std::string& text) {
  std::string restored;
  for (std::string_view rest = text; !rest.empty();) {
    const auto [character, bytes] = gantry::next_code_point(rest);
    const auto first = static_cast<unsigned char>(rest.front());
    if (bytes == 1 && first >= 0x80 && first <= 0xa0) restored += '\xc2';
    restored += rest.substr(0, bytes);
    rest.remove_prefix(bytes);
  }
  text = restored;
}

yaml::Node with_characters(yaml::Node node) {
  restore_characters(node.text);
  for (yaml::Node& item : node.items) item = with_characters(std::move(item));
  for (yaml::Entry& entry : node.entries) {
    restore_characters(entry.key);
    entry.value = with_characters(std::move(entry.value));
  }
  return node;
}

}  // namespace

FUZZ_TARGET(input) {
  static const injection::Options kOptions{.image = "gantry:1", .defaults = {{"xds", "xds:18000"}}, .extra_args = {}};
  const auto first = injection::inject_manifests(input, "app.yaml", kOptions);
  if (!first) {
    FUZZ_CHECK(!first.error().message.empty());
    return;
  }
  const auto second = injection::inject_manifests(first->text, "app.yaml", kOptions);
  FUZZ_CHECK(second && second->labelled_pods == first->labelled_pods && second->text == first->text);
  if (first->labelled_pods == 0) return;

  std::vector<yaml::Problem> duplicates;
  const yaml::Documents read = yaml::read_kubectl_documents(first->text, "app.yaml", {}, duplicates);
  if (!read.problems.empty()) return;  // Documents without the label are copied unread.
  for (const yaml::Node& document : read.documents) {
    if (document.entries.empty()) continue;
    const yaml::Documents again =
        yaml::read_kubectl_documents(injection::write_yaml(document), "app.yaml", {}, duplicates);
    FUZZ_CHECK(again.problems.empty() && again.documents.size() == 1);
    FUZZ_CHECK(injection::same_content(again.documents.front(), with_characters(document)));
  }
}
