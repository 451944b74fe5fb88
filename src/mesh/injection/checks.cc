#include "injection/checks.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <set>

#include "base/parse_number.h"
#include "injection/tree.h"

namespace gantry::injection {
namespace {

int port_number(std::string_view text) { return parse_number<int>(text).value_or(0); }

bool is_true(std::string_view boolean) {
  return boolean.starts_with('t') || boolean.starts_with('T') || boolean.starts_with('y') || boolean.starts_with('Y') ||
         boolean == "on" || boolean == "On" || boolean == "ON";
}

std::vector<const yaml::Node*> all_containers(const yaml::Node& spec) {
  std::vector<const yaml::Node*> containers;
  for (const std::string_view list : {"initContainers", "containers"}) {
    for (const yaml::Node& container : items_at(spec, {list})) containers.push_back(&container);
  }
  return containers;
}

Result<void> check_renames(const Settings& s, const std::vector<std::string>& bypassing) {
  std::set<std::string> groups;
  std::set<std::string> others;
  for (const std::string& rename : s.list("consumer-groups")) {
    const std::string group = rename.substr(0, rename.find('='));
    const std::string other = rename.substr(group.size() + 1);
    if (group == other || !groups.insert(group).second || !others.insert(other).second) {
      return fail(Errc::invalid_argument,
                  "annotation gantry-sidecar/consumer-groups: each group needs one new name of its own");
    }
  }
  if (groups.empty() || bypassing.empty()) return {};
  return fail(Errc::invalid_argument,
              "container {} has its own NAMESRV_ADDR, so its consumers would stay in their original groups; remove the "
              "variable or set gantry-sidecar/capture",
              bypassing.front());
}

Result<void> check_orderly_groups(const Settings& s) {
  const std::vector<std::string> unordered = s.list("pull-via-pop-unordered");
  const auto is_unordered = [&](const std::string& group) { return std::ranges::count(unordered, group) > 0; };
  if (std::ranges::none_of(s.list("pull-via-pop-orderly"), is_unordered)) return {};
  return fail(Errc::invalid_argument,
              "annotation gantry-sidecar/pull-via-pop-orderly: no group may also be in "
              "gantry-sidecar/pull-via-pop-unordered");
}

Result<void> check_capture(const yaml::Node& spec, const Settings& s) {
  if (!s.is_on("capture")) return {};
  if (s.has("capture-grpc-port") && !s.has("grpc-port"))
    return fail(Errc::invalid_argument, "annotation gantry-sidecar/capture-grpc-port needs gantry-sidecar/grpc-port");
  const auto is_exempt = [&](const yaml::Node* container) {
    const std::string_view own = text_at(*container, {"securityContext", "runAsUser"});
    return (own.empty() ? text_at(spec, {"securityContext", "runAsUser"}) : own) == s["run-as-user"];
  };
  if (s.has("run-as-user") && std::ranges::none_of(all_containers(spec), is_exempt)) return {};
  return fail(Errc::invalid_argument,
              "capture needs a user ID that only the sidecar has; set gantry-sidecar/run-as-user");
}

std::vector<std::string> port_settings(const Settings& s) {
  std::vector<std::string> names{"port", "admin-port", "grpc-port"};
  if (s.is_on("capture")) names.insert(names.end(), {"capture-port", "capture-grpc-port"});
  std::erase_if(names, [&](const std::string& name) { return !s.has(name); });
  return names;
}

std::multiset<int> used_ports(const yaml::Node& spec, const Settings& s) {
  std::multiset<int> used;
  for (const std::string& name : port_settings(s)) used.insert(port_number(s[name]));
  for (const yaml::Node* container : all_containers(spec)) {
    for (const yaml::Node& port : items_at(*container, {"ports"})) {
      const std::string_view protocol = text_at(port, {"protocol"});
      if (protocol.empty() || protocol == "TCP") used.insert(port_number(text_at(port, {"containerPort"})));
    }
  }
  return used;
}

// The proxy also keeps its broker ports clear of its VIP channel, which is 2 below its port.
bool is_free_range(const yaml::Node& spec, const Settings& s, int first, int last) {
  const auto is_inside = [&](int port) { return first <= port && port <= last; };
  return std::ranges::none_of(used_ports(spec, s), is_inside) && !is_inside(port_number(s["port"]) - 2);
}

Result<void> check_ports(const yaml::Node& spec, const Settings& s) {
  if (const auto range = s.list("broker-ports", '-'); range.size() == 2) {
    const int first = port_number(range.front());
    const int last = port_number(range.back());
    if (last - first < 3 || !is_free_range(spec, s, first, last)) {
      return fail(
          Errc::invalid_argument,
          "annotation gantry-sidecar/broker-ports: expected at least 4 ports that the pod does not use otherwise");
    }
  }
  const std::multiset<int> used = used_ports(spec, s);
  for (const std::string& name : port_settings(s)) {
    if (used.count(port_number(s[name])) > 1)
      return fail(Errc::invalid_argument, "port {} has another use in this pod; change gantry-sidecar/{}", s[name],
                  name);
  }
  return {};
}

// In thousandths. `quantity` has the form of a CPU or memory setting.
double milli_amount(std::string_view quantity) {
  double number = 0;
  const char* end = quantity.data() + quantity.size();
  const std::string_view unit(std::from_chars(quantity.data(), end, number).ptr, end);
  const std::map<std::string_view, double> factors{
      {"m", 1}, {"", 1e3}, {"M", 1e9}, {"G", 1e12}, {"Mi", 0x1p20 * 1e3}, {"Gi", 0x1p30 * 1e3}};
  return std::round(number * factors.at(unit));
}

Result<void> check_resources(const Settings& s) {
  for (const std::string name : {"cpu", "memory"}) {
    const std::string& request = s[name + "-request"];
    const std::string& limit = s[name + "-limit"];
    if (!request.empty() && !limit.empty() && milli_amount(request) > milli_amount(limit))
      return fail(Errc::invalid_argument, "gantry-sidecar/{0}-request is above gantry-sidecar/{0}-limit", name);
  }
  return {};
}

}  // namespace

std::string broker_port_range(const yaml::Node& spec, const Settings& settings, const Options& options) {
  constexpr int kFirst = 19'700, kLast = 19'763;
  if (settings["broker-ports"] != "auto") return settings["broker-ports"];
  const auto sets_range = [](std::string_view arg) { return arg.substr(0, arg.find('=')) == "--broker-ports"; };
  if (std::ranges::any_of(options.extra_args, sets_range) || !is_free_range(spec, settings, kFirst, kLast)) return {};
  return fmt::format("{}-{}", kFirst, kLast);
}

Result<void> check_conflicts(const yaml::Node& spec, const Settings& settings,
                             const std::vector<std::string>& bypassing) {
  if (is_true(text_at(spec, {"hostNetwork"}))) {
    return fail(Errc::invalid_argument,
                "a pod with hostNetwork cannot have the sidecar, because the whole node could use its ports");
  }
  if (text_at(spec, {"os", "name"}) == "windows")
    return fail(Errc::invalid_argument, "the sidecar does not run on Windows");
  if (settings.has("xds") == settings.has("name-servers")) {
    return fail(Errc::invalid_argument,
                "set exactly one of the annotations gantry-sidecar/xds and gantry-sidecar/name-servers");
  }
  if (auto checked = check_renames(settings, bypassing); !checked) return checked;
  if (auto checked = check_orderly_groups(settings); !checked) return checked;
  if (auto checked = check_capture(spec, settings); !checked) return checked;
  if (auto checked = check_ports(spec, settings); !checked) return checked;
  return check_resources(settings);
}

}  // namespace gantry::injection
