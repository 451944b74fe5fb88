#include "init/discovery/output_directory.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "base/checksum.h"
#include "base/letter_case.h"
#include "init/yaml_files.h"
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
  const bool has_kind = name.contains("_deployment_") || name.contains("_statefulset_") || name.contains("_rollout_");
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
  const fs::path partial = file.string() + ".tmp";
  std::ofstream stream(partial);
  stream << text << checksum_line(text);
  stream.close();
  std::error_code error(stream ? 0 : errno, std::generic_category());
  if (stream) fs::rename(partial, file, error);
  if (stream && !error) return {};
  std::error_code ignored;
  fs::remove(partial, ignored);
  return fail(Errc::unavailable, "cannot write {}: {}", file.string(), error.message());
}

// The triggers end a generated manifest. They are kept as text, with the comments that explain their values.
Result<EarlierFile> parse_earlier_file(const std::string& text, const std::string& file) {
  const auto object = read_scaled_object_to_extend(text, file);
  if (!object) return std::unexpected(object.error());
  const kube::ScaledObject& parsed = object->parsed;
  EarlierFile earlier;
  earlier.min_replicas = object->min_replicas;
  earlier.max_replicas = parsed.max_replica_count;
  earlier.grows_in_one_step = parsed.behavior.scale_up.has_value();
  earlier.shrinks_quickly = parsed.behavior.scale_down.has_value();
  const std::string warning_start = fmt::format("# {}", kWarningMark);
  std::istringstream lines(text);
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    const auto starting = std::ranges::find(parsed.triggers, ++number, &kube::Trigger::line);
    if (starting != parsed.triggers.end()) earlier.triggers.push_back({*starting});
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
