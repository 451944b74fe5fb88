#include "injection/settings.h"

#include <re2/re2.h>

#include <algorithm>
#include <ranges>

namespace gantry::injection {
namespace {

constexpr std::size_t kValueBytesMax = 4096;

struct Form {
  std::string pattern;
  std::string_view expected;
};

struct Setting {
  Form form;
  std::string_view default_value{};
  bool required = false;  // Otherwise it may be empty.
};

using Table = std::map<std::string, Setting, std::less<>>;

Table make_table() {
  const std::string high_port =
      "(102[4-9]|10[3-9][0-9]|1[1-9][0-9]{2}|[2-9][0-9]{3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|"
      "6553[0-5])";
  const std::string address =
      R"(([A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]{2,45}\]):([1-9][0-9]{0,3}|)" + high_port + ")";
  const std::string group = "[A-Za-z0-9%|_+-]{1,255}";

  const Form addresses{fmt::format("{0}( *[;,] *{0})*", address), "host:port;host:port"};
  const Form boolean{"true|false", "true or false"};
  const Form cpu{R"([0-9]{1,3}(\.[0-9]{1,3})?|[0-9]{1,6}m)", "a CPU quantity, such as 100m or 0.5"};
  const Form duration{"([3-9]|[1-9][0-9]{1,2})s|([1-9]|[1-5][0-9]|60)m|1h",
                      "a duration from 3s to 1h, such as 90s or 5m"};
  const Form groups{fmt::format("{0}( *, *{0})*", group), "consumer groups, separated by commas"};
  const Form memory{R"([1-9][0-9]{0,5}(\.[0-9]{1,3})?[MG]i?)", "a memory quantity, such as 64Mi or 1Gi"};
  const Form port{high_port, "a port from 1024 to 65535"};
  const Form range{high_port + "-" + high_port, "FROM-TO, such as 19700-19799"};
  const Form renames{fmt::format("{0}={0}( *, *{0}={0})*", group),
                     "GROUP=OTHER, such as billing=billing-canary, separated by commas"};
  const Form secret{"[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?", "the name of a Secret"};
  const Form user{"1[0-9]{9}|[1-9][0-9]{0,8}", "a user ID from 1 to 1999999999"};
  return {
      {"admin-port", {port, "19901", true}},
      {"broker-ports", {range}},
      {"capture", {boolean, "false", true}},
      {"capture-grpc-port", {port}},
      {"capture-port", {port, "9876", true}},
      {"consumer-groups", {renames}},
      {"cpu-limit", {cpu}},
      {"cpu-request", {cpu, "50m"}},
      {"credentials-secret", {secret}},
      {"expose-admin", {boolean, "false", true}},
      {"grpc-invisible", {duration}},
      {"grpc-port", {port}},
      {"memory-limit", {memory, "512Mi"}},
      {"memory-request", {memory, "32Mi"}},
      {"name-servers", {addresses}},
      {"port", {port, "19876", true}},
      {"pull-via-pop", {groups}},
      {"pull-via-pop-orderly", {groups}},
      {"run-as-user", {user, "19876"}},
      {"upstream-ca-secret", {secret}},
      {"wait-for-routes", {boolean, "true", true}},
      {"xds", {addresses}},
      {"xds-tls-secret", {secret}},
  };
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
    if (value.size() > kValueBytesMax || !RE2::FullMatch(value, setting.form.pattern))
      return fail(Errc::invalid_argument, "{}: expected {}", name, setting.form.expected);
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
