// Frees a master whose confirm offset stands still below the end of its log. Runs on the leader's service thread, with
// no socket or clock of its own.
//
// An Apache master counts a slave as caught up for as long as it can write to the slave's socket, and keeps a silent
// connection for haHousekeepingInterval. That stops a set in two ways:
//
// - A slave vanishes, hangs or is cut off, and no send is acknowledged. The leader removes it from the sync-state set,
//   which the master adopts at its next poll. That loses nothing, because the slave can no longer be elected by then.
// - The slave joins again on a new connection, and the old one holds the confirm offset back, so that consumers get no
//   new message. Only a change of role closes that connection, so the leader makes a planned switch.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controller/elections/handovers.h"
#include "controller/elections/planned_switches.h"

namespace gantry::controller {

class StallWatch {
 public:
  // The master polls every 5 s, so a slave leaves about as late as by Apache's haMaxTimeSlaveNotCatchup of 15 s.
  static constexpr MonotonicMs kStallMs = 10'000;
  static constexpr MonotonicMs kSwitchPauseMs = 30'000;  // After a switch that failed, which can interrupt sends.

  struct Stall {
    std::int64_t confirm_offset = 0;
    std::vector<std::int64_t> stuck_slaves{};  // The members of the sync-state set that are silent or behind.
  };

  // The references must outlive this object, and `call` must not respond after it is destroyed.
  StallWatch(Replica& replica, const Handovers& handovers, PlannedSwitches& switches, BrokerCall call)
      : replica_(replica), handovers_(handovers), switches_(switches), call_(std::move(call)) {}

  // What the leader may do. A stall is reported in any case.
  struct Remedies {
    bool removes_slaves = true;
    bool switches = true;
  };
  void tick(Remedies remedies);

  // A planned switch that this object began has changed the set's master. Optional.
  std::function<void(const replication::ReplicaSet& set)> on_switched;

  // Empty unless the set's confirm offset has stood still for kStallMs.
  std::optional<Stall> stall(const replication::ReplicaSet& set) const;

 private:
  // A master whose confirm offset is below the end of its log, which under load is usual for a moment.
  struct Watched {
    std::int32_t master_epoch = 0;
    std::int32_t sync_state_set_epoch = 0;
    std::int64_t confirm_offset = 0;
    std::int64_t log_end = 0;  // At `since`.
    MonotonicMs since = 0;
    MonotonicMs remedy_at = 0;
    std::size_t switches = 0;
  };

  void visit(const replication::ReplicaSet& set);
  void remedy(const replication::ReplicaSet& set, const std::optional<BrokerSettings>& master);
  bool has_stale_connection(const replication::ReplicaSet& set, const Result<wire::Command>& ha_status) const;
  void remove_slaves(const replication::ReplicaSet& set, const std::vector<std::int64_t>& stuck, std::int64_t minimum);
  void switch_master(const replication::ReplicaSet& set);

  Replica& replica_;
  const Handovers& handovers_;
  PlannedSwitches& switches_;
  BrokerCall call_;
  Remedies remedies_;
  std::string last_set_;
  MonotonicMs pass_began_ = 0;
  std::map<std::string, Watched, std::less<>> watched_;  // By set.
};

}  // namespace gantry::controller
