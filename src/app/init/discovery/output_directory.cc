#include "init/discovery/output_directory.h"

#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "base/checksum.h"
#include "base/letter_case.h"
#include "init/discovery/applied_object.h"
#include "init/yaml_files.h"
#include "net/output_file.h"
#include "net/text_file.h"
#include "yaml/writer.h"

namespace gantry::init {
namespace {

namespace fs = std::filesystem;

// No name in Kubernetes has an underscore.
std::string file_name_of(const ObjectId& id) {
  return fmt::format("{}_{}_{}.yaml", id.namespace_name, lowered(id.kind), id.name);
}

bool is_file_of_workload(const std::string& name) {
  constexpr const char* kKinds[] = {"_deployment_", "_statefulset_", "_rollout_", "_scaledobject_"};
  const bool has_kind = std::ranges::any_of(kKinds, [&](const char* kind) { return name.contains(kind); });
  return has_kind && name.ends_with(".yaml") && std::ranges::count(name, '_') == 2;
}

std::string checksum_line(std::string_view text) {
  return fmt::format("# gantry init overwrites this file only while it has the checksum {:08x}.\n", crc32(text));
}

// The text without its checksum. Empty if there is no such file.
Result<std::optional<std::string>> read_unedited(const fs::path& file) {
  std::error_code missing;
  if (!fs::exists(fs::symlink_status(file, missing))) return std::nullopt;
  auto text = net::read_text_file(file);
  if (!text) return std::unexpected(text.error());
  std::erase(*text, '\r');  // Git can add these.
  std::string body = text->substr(0, text->size() - std::min(text->size(), checksum_line("").size()));
  if (*text == body + checksum_line(body)) return body;
  return fail(Errc::already_exists, "{} was edited, so it is not overwritten", file.string());
}

Result<void> replace_unedited(const fs::path& file, const std::string& text) {
  if (const auto old = read_unedited(file); !old) return std::unexpected(old.error());
  return net::write_output_file(file, text + checksum_line(text), {});  // No input has a valid checksum.
}

// The triggers end a generated manifest. They are kept as text, with the comments that explain their values.
Result<EarlierFile> parse_earlier_file(const std::string& text, const std::string& file) {
  const auto object = read_applied_object(text, file);
  if (!object) return std::unexpected(object.error());
  const std::vector<kube::Trigger> triggers = object->triggers();
  const yaml::Node* behavior =
      node_at(&object->root, {"spec", "advanced", "horizontalPodAutoscalerConfig", "behavior"});
  EarlierFile earlier;
  earlier.text = text;
  earlier.min_replicas = object->min_replicas();
  earlier.max_replicas = object->max_replicas();
  earlier.grows_in_one_step = node_at(behavior, {"scaleUp"}) != nullptr;
  const std::string warning_start = fmt::format("# {}", kWarningMark);
  std::istringstream lines(text);
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    const auto starting = std::ranges::find(triggers, ++number, &kube::Trigger::line);
    if (starting != triggers.end()) earlier.triggers.push_back({*starting});
    if (!earlier.triggers.empty()) earlier.triggers.back().yaml += line + "\n";
    if (line.starts_with(warning_start)) earlier.warnings.push_back(line.substr(warning_start.size()));
  }
  std::erase_if(earlier.triggers, [](const KeptTrigger& one) { return !is_trigger_of_gantry(one.parsed); });
  return earlier;
}

}  // namespace

Result<OutputDirectory> OutputDirectory::open(const fs::path& path) {
  std::error_code error;
  fs::create_directories(path, error);
  if (!error && access(path.c_str(), W_OK) != 0) error.assign(errno, std::generic_category());
  if (error) return fail(Errc::invalid_argument, "cannot write to {}: {}", path.string(), error.message());
  return OutputDirectory(path);
}

Result<std::optional<EarlierFile>> OutputDirectory::read(const ObjectId& workload) const {
  const fs::path file = path_ / file_name_of(workload);
  const auto text = read_unedited(file);
  if (!text) return std::unexpected(text.error());
  if (!*text) return std::nullopt;
  auto earlier = parse_earlier_file(**text, file);
  if (!earlier) return std::unexpected(earlier.error());
  return std::move(*earlier);
}

Result<void> OutputDirectory::write(const ObjectId& workload, const std::string& manifest) const {
  return replace_unedited(path_ / file_name_of(workload), manifest);
}

Result<void> OutputDirectory::write_kustomization() const {
  std::set<std::string> names;
  std::error_code error;
  for (fs::directory_iterator entry(path_, error); !error && entry != fs::directory_iterator();
       entry.increment(error)) {
    if (std::string name = entry->path().filename(); is_file_of_workload(name)) names.insert(std::move(name));
  }
  if (error) return fail(Errc::unavailable, "cannot list {}: {}", path_.string(), error.message());
  std::string text = fmt::format("{}.\napiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources:\n",
                                 kGeneratedMark);
  for (const std::string& name : names) text += fmt::format("  - {}\n", yaml::double_quoted(name));
  return replace_unedited(path_ / "kustomization.yaml", text);
}

}  // namespace gantry::init
