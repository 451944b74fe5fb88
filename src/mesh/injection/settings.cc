#include "injection/settings.h"

#include <absl/strings/str_replace.h>
#include <re2/re2.h>

#include <algorithm>
#include <ranges>

#include "injection/tree.h"

namespace gantry::injection {
namespace {

constexpr std::size_t kValueBytesMax = 4096;

struct Setting {
  std::string pattern;
  std::string expected;
  std::string default_value;
  bool required = false;  // Otherwise it may be empty.
};

using Table = std::map<std::string, Setting, std::less<>>;

Table make_table() {
  const yaml::Documents read = yaml::read_documents(annotations_yaml(), "annotations.yaml");
  const yaml::Node& file = read.documents.at(0);
  Table settings;
  for (const auto& [name, line, row] : node_at(file, {"settings"}).entries) {
    const yaml::Node& form = node_at(file, {"forms", text_at(row, {"form"})});
    Setting& setting =
        settings[name] = {std::string(text_at(form, {"pattern"})), std::string(text_at(form, {"expected"})),
                          std::string(text_at(row, {"default"})), row.find("required") != nullptr};
    for (const yaml::Entry& part : node_at(file, {"parts"}).entries)
      absl::StrReplaceAll({{part.key, part.value.text}}, &setting.pattern);
  }
  return settings;
}

const Table& table() {
  static const Table kTable = make_table();
  return kTable;
}

Result<void> check_values(const Values& values) {
  for (const auto& [name, value] : values) {
    const auto found = table().find(name);
    if (found == table().end()) return fail(Errc::invalid_argument, "{} is unknown; see docs/mesh/sidecar.md", name);
    const Setting& setting = found->second;
    if (value.empty() && !setting.required) continue;
    if (value.size() > kValueBytesMax || !RE2::FullMatch(value, setting.pattern))
      return fail(Errc::invalid_argument, "{}: expected {}", name, setting.expected);
  }
  return {};
}

bool is_set(const Values& values, std::string_view name) {
  const auto found = values.find(name);
  return found != values.end() && !found->second.empty();
}

}  // namespace

Result<void> check_defaults(const Values& defaults) {
  if (is_set(defaults, "xds") && is_set(defaults, "name-servers"))
    return fail(Errc::invalid_argument, "xds and name-servers: set only one of them");
  return check_values(defaults);
}

Result<Settings> Settings::resolve(const Values& annotations, const Values& defaults) {
  if (const auto checked = check_values(annotations); !checked)
    return fail(Errc::invalid_argument, "annotation {}{}", kKeyPrefix, checked.error().message);
  Settings settings;
  Values& values = settings.values_;
  for (const auto& [name, setting] : table()) values[name] = setting.default_value;
  for (const auto& [name, value] : defaults) values[name] = value;
  // An annotation that names the control plane replaces default name servers, and the other way round.
  if (is_set(annotations, "xds")) values["name-servers"].clear();
  if (is_set(annotations, "name-servers")) values["xds"].clear();
  for (const auto& [name, value] : annotations) values[name] = value;
  for (auto& [name, value] : values) std::erase(value, ' ');
  return settings;
}

std::vector<std::string> Settings::list(const std::string& name, char separator) const {
  std::vector<std::string> items;
  for (const auto item : std::views::split(values_.at(name), separator)) items.emplace_back(item.begin(), item.end());
  return items;
}

}  // namespace gantry::injection
