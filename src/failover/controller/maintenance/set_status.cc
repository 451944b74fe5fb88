#include "controller/maintenance/set_status.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/shell_word.h"
#include "controller/elections/alerts.h"
#include "replication/replica_set.h"

namespace gantry::controller {

namespace json = boost::json;

const ReplicaStatus* SetStatus::master() const {
  const auto found = std::ranges::find_if(replicas, &ReplicaStatus::master);
  return found == replicas.end() ? nullptr : &*found;
}

bool SetStatus::superseded(const ReplicaStatus& replica) const {
  std::vector<replication::Member> members;
  members.reserve(replicas.size());
  for (const ReplicaStatus& one : replicas) members.push_back({one.id, one.address, {}});
  return replication::is_superseded(members, replica.id, replica.alive);
}

SetStatus set_status_of(const json::value& set) {
  SetStatus status{std::string(set.at("set").as_string()), std::string(set.at("cluster").as_string())};
  const json::array& in_sync = set.at("in_sync").as_array();
  for (const json::value& replica : set.at("replicas").as_array()) {
    status.replicas.push_back({.id = replica.at("id").to_number<std::int64_t>(),
                               .address = std::string(replica.at("address").as_string()),
                               .alive = replica.at("alive").as_bool(),
                               .in_sync = std::find(in_sync.begin(), in_sync.end(), replica.at("id")) != in_sync.end(),
                               .master = set.at("master_id") == replica.at("id"),
                               .learner = replica.at("learner").as_bool(),
                               .priority = replica.at("priority").to_number<std::int64_t>()});
    status.replicas.back().fitness = replica.at("fitness").as_string();
  }
  return status;
}

std::string what_is_stuck(const SetStatus& set) {
  static const std::map<std::string, std::string> kSteps{
      {"demote", "the old master has not responded to its notice"},
      {"promote", "the new master has not responded to its notice"},
      {"restore", "the new master is being given topics and groups"},
      {"route", "the name servers do not name the new master yet"},
      {"reconnect", "the slaves have not connected to the new master yet"}};
  std::vector<std::string> parts;
  if (!set.master()) parts.emplace_back("it has no master");
  if (const auto step = kSteps.find(set.step); step != kSteps.end()) parts.push_back(step->second);
  for (const ReplicaStatus& replica : set.replicas) {
    if (set.superseded(replica)) continue;
    const std::string broker = fmt::format("broker {} at {}", replica.id, replica.address);
    const auto problem = set.problems.find(replica.id);
    if (!replica.alive) {
      parts.push_back(broker + " sends no heartbeats");
    } else if (replica.blocked) {
      parts.push_back(broker + " has not finished becoming a slave, which takes a minute if a transaction is open");
    } else if (problem != set.problems.end()) {
      parts.push_back(fmt::format("the controller's request to {} failed: {}", broker, problem->second));
    } else if (!replica.in_sync && !replica.learner) {
      parts.push_back(broker + " has not caught up with the master (see mqadmin haStatus)");
    }
  }
  return fmt::format("{}", fmt::join(parts, "; "));
}

std::string removal_command(const SetStatus& set, std::int64_t broker_id, std::string_view controller_address) {
  return fmt::format("mqadmin cleanBrokerMetadata -a {} -c {} -bn {} -b {}", as_shell_word(controller_address),
                     as_shell_word(set.cluster), as_shell_word(set.name), broker_id);
}

std::string absent_broker_advice(const SetStatus& set, std::string_view controller_address) {
  const auto absent = std::ranges::find_if(
      set.replicas, [&](const ReplicaStatus& one) { return !one.alive && !one.in_sync && !set.superseded(one); });
  if (absent == set.replicas.end()) return {};
  return fmt::format(
      "broker {} at {} is down, and after a restore the set would wait for it; if it will not return, remove it: {}",
      absent->id, absent->address, removal_command(set, absent->id, controller_address));
}

Result<void> check_in_sync(const SetStatus& set, std::string_view address) {
  const auto broker =
      std::ranges::find_if(set.replicas, [&](const ReplicaStatus& one) { return one.address == address && one.alive; });
  if (broker == set.replicas.end())
    return fail(Errc::not_found,
                "no broker of {} sends heartbeats from {}; gantry controller sets -o json shows the addresses",
                set.name, address);
  // Until the handover has come that far, a member of the sync-state set can be a placeholder.
  if (broker->in_sync && set.master() && set.masters_notified()) return {};
  return fail(Errc::unavailable, "broker {} of {} is not ready: {}", broker->id, set.name, what_is_stuck(set));
}

// A learner, or a broker that is down or blocked, cannot catch up. But a master alone may accept no sends.
bool is_serving(const SetStatus& set) {
  const auto in_sync = std::ranges::count_if(set.replicas, [](const auto& one) { return one.alive && one.in_sync; });
  const auto expected =
      std::ranges::count_if(set.replicas, [](const auto& one) { return one.alive && !one.learner && !one.blocked; });
  const auto possible =
      std::ranges::count_if(set.replicas, [&](const auto& one) { return !one.learner && !set.superseded(one); });
  return set.master() && set.master()->alive && set.masters_notified() && in_sync == expected &&
         in_sync >= std::min<std::int64_t>(set.min_in_sync.value_or(2), possible);
}

}  // namespace gantry::controller
