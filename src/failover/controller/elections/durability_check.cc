#include "controller/elections/durability_check.h"

#include <spdlog/spdlog.h>

#include <chrono>

#include "controller/elections/broker_settings.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {
constexpr MonotonicMs kCheckRetryMs = 5'000;  // Also the request's timeout.
constexpr MonotonicMs kCheckIntervalMs = 3'600'000;

void warn_if_lossy(const std::string& set, const BrokerProfile& master) {
  for (const DurabilityRisk& risk : durability_risks(master)) {
    spdlog::warn(
        "controller: a failover of {:?} can lose acknowledged messages: {}; {}. Check the other brokers with "
        "gantry doctor --namesrv",
        set, risk.found, risk.advice);
  }
}

}  // namespace

void DurabilityCheck::tick() {
  if (!replica_.leads() || replica_.now() < due_) return;
  due_ = replica_.now() + kCheckRetryMs;
  const auto& sets = replica_.state().sets();
  auto next = sets.upper_bound(last_set_);
  if (next == sets.end()) next = sets.begin();
  if (next == sets.end()) return;
  const replication::ReplicaSet& set = next->second;
  last_set_ = set.broker_name;
  if (!set.master_id || set.members.size() < 2) return;
  const std::string master(
      replica_.liveness().address(set.cluster_name, set.broker_name, *set.master_id, replica_.now()));
  if (master.empty()) return;
  client_.call(master, wire::make_request(wire::request_code::kGetBrokerConfig),
               std::chrono::milliseconds(kCheckRetryMs),
               [this, name = last_set_](const Result<wire::Command>& response) {
                 if (!response) return;
                 due_ = replica_.now() + kCheckIntervalMs;
                 warn_if_lossy(name, broker_profile_of(*response));
               });
}

}  // namespace gantry::controller
