#include "injection/manifests.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/parse_number.h"
#include "base/text_encoding.h"
#include "base/trim.h"
#include "base/utf8.h"
#include "injection/pod.h"
#include "injection/tree.h"
#include "injection/yaml_writer.h"
#include "yaml/kubectl_yaml.h"

namespace gantry::injection {
namespace {

using yaml::Node;

// UTF-8 without a byte order mark, in which every line ends with LF.
Result<std::string> normalized(std::string_view bytes, std::string_view file) {
  const std::string decoded = decode_text(bytes);
  if (decoded.contains('\0') || as_utf8(decoded) != decoded)
    return fail(Errc::invalid_argument, "{}: expected text in UTF-8, or in UTF-16 with a byte order mark", file);
  std::string text;
  char previous = 0;
  for (const char c : decoded) {
    if (c != '\n' || previous != '\r') text += c == '\r' ? '\n' : c;
    previous = c;
  }
  // kubectl does the same before it parses, which matters to a block scalar in the last line.
  if (!text.empty() && !text.ends_with('\n')) text += '\n';
  return text;
}

std::optional<char32_t> join_surrogates(char32_t high, char32_t low) {
  if (high >> 10U != 0x36 || low >> 10U != 0x37) return std::nullopt;
  return 0x10000 + ((high & 0x3ffU) << 10U) + (low & 0x3ffU);
}

// JSON escapes a character above U+FFFF as two surrogates, which YAML forbids. Other text is returned as it is.
std::string without_surrogates(std::string_view text) {
  if (!trimmed(text).starts_with('{')) return std::string(text);
  const auto escaped_unit = [&](std::size_t at) -> char32_t {
    std::uint16_t unit = 0;
    const bool is_escape = text.size() >= at + 6 && text.substr(at, 2) == "\\u";
    return is_escape && parse_number(text.substr(at + 2, 4), unit, 16) ? unit : 0;
  };
  std::string out;
  while (!text.empty()) {
    std::size_t bytes = text.starts_with("\\\\") ? 2 : 1;
    if (const auto joined = join_surrogates(escaped_unit(0), escaped_unit(6))) {
      append_code_point(*joined, out);
      bytes = 12;
    } else {
      out += text.substr(0, bytes);
    }
    text.remove_prefix(bytes);
  }
  return out;
}

bool starts_document(std::string_view line) {
  return line.starts_with("---") && line.size() > 3 && std::string_view(" \t\n").contains(line[3]);
}

// yaml-cpp drops line breaks from a quoted string that spans lines and ends with two of them, or has nothing else.
std::size_t count_misread_strings(std::string_view text) {
  static const RE2 kEnding(R"((['"]|\n) *\n *\n *['"]([\s,\]}]|$))");
  re2::StringPiece rest(text.data(), text.size());
  std::size_t count = 0;
  while (RE2::FindAndConsume(&rest, kEnding)) ++count;
  return count;
}

bool is_pod(const Node& node) { return node_at(node, {"spec", "containers"}).kind != Node::Kind::null; }

class FileInjector {
 public:
  FileInjector(std::string_view file, const Options& options) : file_(file), options_(options) {}

  Result<Injected> run(std::string_view text) && {
    std::string document;
    int number = 0;
    for (const std::string_view line : lines_of(text)) {
      if (starts_document(line)) {
        add_document(std::exchange(document, {}));
        lines_before_ = number;
      }
      document += line;
      ++number;
    }
    add_document(document);
    if (!problems_.empty()) return std::unexpected(yaml::to_error(problems_));
    return std::move(result_);
  }

 private:
  void note(std::vector<yaml::Problem>& list, int line, std::string path, std::string message) const {
    if (list.size() < yaml::kManifestLimits.problems_max)
      list.push_back({file_, lines_before_ + line, std::move(path), std::move(message)});
  }

  // Other documents are not parsed, so they can use any feature of YAML.
  void add_document(const std::string& text) {
    result_.text += text.contains("gantry-sidecar") ? injected_text(text) : text;
  }

  std::string injected_text(const std::string& text) {
    std::vector<yaml::Problem> duplicates;
    const yaml::Documents read =
        yaml::read_kubectl_documents(without_surrogates(text), file_, yaml::kManifestLimits, duplicates);
    for (const auto& one : duplicates) note(result_.warnings, one.line, one.path, one.message);
    for (const auto& one : read.problems) note(problems_, one.line, one.path, one.message);
    if (!read.problems.empty()) return {};

    std::vector<Node> changed = read.documents;  // Several only in a stream of JSON objects.
    for (Node& document : changed) inject_object(document);
    if (!problems_.empty() || std::ranges::equal(read.documents, changed, same_content)) return text;

    std::string written = rewritten(text, read.documents, changed);
    if (count_misread_strings(written) < count_misread_strings(text))
      note(problems_, changed.front().line, "",
           "cannot keep a quoted string that ends with blank lines; write them as \\n");
    if (std::ranges::count(written, '#') < std::ranges::count(text, '#'))
      note(result_.warnings, changed.front().line, "", "some comments in this document could not be kept");
    return written;
  }

  std::string rewritten(const std::string& text, const std::vector<Node>& before,
                        const std::vector<Node>& after) const {
    if (after.size() == 1) {
      auto edited = edit_yaml(text, before.front(), after.front());
      if (edited && reads_as(*edited, after.front())) return std::move(*edited);
    }
    std::string written;
    for (const Node& document : after) written += "---\n" + write_yaml(document);
    return written;
  }

  bool reads_as(const std::string& text, const Node& expected) const {
    std::vector<yaml::Problem> duplicates;
    const yaml::Documents read = yaml::read_kubectl_documents(text, file_, yaml::kManifestLimits, duplicates);
    return read.problems.empty() && read.documents.size() == 1 && same_content(read.documents.front(), expected);
  }

  void inject_object(Node& object) {
    const auto items = std::ranges::find(object.entries, "items", &yaml::Entry::key);
    if (text_at(object, {"kind"}).ends_with("List") && items != object.entries.end()) {
      for (Node& item : items->value.items) inject_object(item);
      return;
    }
    inject_below(object, object);
  }

  void inject_below(Node& node, const Node& object) {
    if (!is_pod(node)) {
      for (Node& item : node.items) inject_below(item, object);
      for (yaml::Entry& entry : node.entries) inject_below(entry.value, object);
      return;
    }
    const std::string name = fmt::format("{} {}", text_at(object, {"kind"}), text_at(object, {"metadata", "name"}));
    for (const std::string_view kind : {"annotations", "labels"}) {
      for (const yaml::Entry& entry : node_at(object, {"metadata", kind}).entries) {
        if (entry.key.starts_with(kKeyPrefix) && node_at(node, {"metadata", kind}).find(entry.key) == nullptr)
          note(result_.warnings, entry.line, name, entry.key + " has no effect here; move it to the pod template");
      }
    }
    if (node_at(node, {"metadata", "labels"}).find(kLabel) != nullptr) ++result_.labelled_pods;
    const auto warnings = inject_pod(node, options_);
    if (!warnings) return note(problems_, node.line, name, warnings.error().message);
    for (const std::string& warning : *warnings) note(result_.warnings, node.line, name, warning);
  }

  std::string file_;
  const Options& options_;
  int lines_before_ = 0;  // Of the current document.
  Injected result_;
  std::vector<yaml::Problem> problems_;
};

}  // namespace

Result<Injected> inject_manifests(std::string_view text, std::string_view file, const Options& options) {
  const auto plain = normalized(text, file);
  if (!plain) return std::unexpected(plain.error());
  return FileInjector(file, options).run(*plain);
}

}  // namespace gantry::injection
