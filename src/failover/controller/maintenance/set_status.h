// A replica set as the leader reports it to `gantry controller elect` and `drain`. Pure.
#pragma once

#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace gantry::controller {

inline constexpr std::chrono::milliseconds kMasterPoll{100};

struct ReplicaStatus {
  std::int64_t id = 0;
  std::string address;
  bool alive = false, in_sync = false, master = false;
  bool learner = false;  // It never joins the sync-state set.
  std::int64_t priority = 0;
  bool blocked = false;             // It is stuck in a change of role, which ends by itself.
  std::string fitness = "unknown";  // See fitness.h.
};

struct SetStatus {
  std::string name;
  std::string cluster;
  std::vector<ReplicaStatus> replicas{};
  // Of the leader's handover. Empty if there is none, or the leader's release does not tell.
  std::string step{};
  std::map<std::int64_t, std::string> problems{};
  std::optional<std::int64_t> min_in_sync{};
  std::string not_restored{};

  const ReplicaStatus* master() const;
  bool superseded(const ReplicaStatus& replica) const;  // See replication::is_superseded().
  bool masters_notified() const { return step.empty() || step == "replicate"; }
};

SetStatus set_status_of(const boost::json::value& set);
// Names the step of the handover, and what is wrong with each broker.
std::string what_is_stuck(const SetStatus& set);
// The command that removes a broker ID which will not return.
std::string removal_command(const SetStatus& set, std::int64_t broker_id, std::string_view controller_address);
// Names the first ID that is down and out of sync, for which a restored state would wait. Empty if there is none.
std::string absent_broker_advice(const SetStatus& set, std::string_view controller_address);
// Succeeds if the broker at `address` is the master, or follows it in sync. Errors: not_found and unavailable.
Result<void> check_in_sync(const SetStatus& set, std::string_view address);
// Whether the master accepts sends, and every replica that can catch up has done so.
bool is_serving(const SetStatus& set);

}  // namespace gantry::controller
