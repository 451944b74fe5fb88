#include "doctor/controller_alerts.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/json_members.h"

namespace gantry::doctor {

namespace {

namespace json = boost::json;

std::optional<std::int64_t> status_count(const NodeAnswer& node, std::string_view name) {
  const json::value* value = node.status ? node.status->if_contains(name) : nullptr;
  if (!value || !value->is_int64()) return std::nullopt;
  return value->get_int64();
}

void advise_on_heartbeats(const std::vector<NodeAnswer>& answers, Findings& findings) {
  std::int64_t brokers = 0;
  for (const NodeAnswer& node : answers) brokers = std::max(brokers, status_count(node, "brokers_alive").value_or(0));
  for (const NodeAnswer& node : answers) {
    const auto alive = status_count(node, "brokers_alive");
    const auto direct = status_count(node, "brokers_direct");
    if (!alive || !direct || *direct >= brokers) continue;
    const bool leader_sees_none = *alive == 0 && text_in(*node.status, "role") == "leader";
    findings.add(leader_sees_none ? Findings::State::failed : Findings::State::warning, "controller " + node.address,
                 fmt::format("{} receives heartbeats from {} of {} brokers directly, and {} through other controllers",
                             text_in(*node.status, "name"), *direct, brokers, *alive - *direct),
                 *alive == brokers
                     ? "failover works; this is normal behind a load balancer, otherwise add it to controllerAddr"
                     : "as leader it cannot fail over the others: add it to controllerAddr");
  }
}

}  // namespace

json::array controller_alerts(const std::vector<NodeAnswer>& answers) {
  json::array merged;
  std::map<std::string, const NodeAnswer*> source_of_kind;
  const auto take = [&](const NodeAnswer& node) {
    const json::value* alerts = node.status ? node.status->if_contains("alerts") : nullptr;
    if (!alerts || !alerts->is_array()) return;
    for (const json::value& value : alerts->get_array()) {
      const json::object* alert = value.if_object();
      if (!alert) continue;
      const std::string kind(text_in(*alert, "kind"));
      if (source_of_kind.try_emplace(kind, &node).first->second != &node) continue;
      merged.push_back(json::object{{"kind", kind},
                                    {"critical", alert->contains("critical") && alert->at("critical") == true},
                                    {"message", text_in(*alert, "message")},
                                    {"advice", text_in(*alert, "advice")}});
    }
  };
  const NodeAnswer* leader = way_to_leader(answers);
  if (leader) take(*leader);
  for (const NodeAnswer& node : answers) {
    if (&node != leader) take(node);
  }
  return merged;
}

void advise_on_failover(const std::vector<NodeAnswer>& answers, Findings& findings) {
  for (const json::value& value : controller_alerts(answers)) {
    const json::object& alert = value.as_object();
    findings.add(alert.at("critical").as_bool() ? Findings::State::failed : Findings::State::warning, "failover",
                 std::string(text_in(alert, "message")), std::string(text_in(alert, "advice")));
  }
  advise_on_heartbeats(answers, findings);
}

}  // namespace gantry::doctor
