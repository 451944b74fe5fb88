// What request handlers work with. Everything is used on the service's thread only.
#pragma once

#include <functional>

#include "controller/elections/replica.h"
#include "remoting/typed_answer.h"

namespace gantry::controller {

class Directory;
class Doors;
struct Config;
struct Identity;
class MemberChanges;
class DrainClaims;
class FailoverMonitor;
class Forwarder;
class Handovers;
class LiveSettings;
class PlannedSwitches;
class Twins;

// A backup whose later pages have yet to be read.
struct PendingBackup {
  std::uint64_t id = 0;
  std::string bytes;
};

struct ControllerContext {
  Replica& replica;
  Forwarder& forwarder;
  Directory& directory;
  Doors* doors;  // null: brokers are not spread, all go to the leader
  LiveSettings& settings;
  GroupStatusQuery group_status;
  GroupStatusQuery status_after_snapshots;  // once those that were taken are on the disk, or failed
  const Config& config;
  const Identity& identity;
  MemberChanges& members;
  Twins& twins;
  FailoverMonitor& monitor;
  Handovers& handovers;
  PlannedSwitches& switches;
  DrainClaims& drains;
  std::function<Result<void>()> bootstrap;  // forms a group although peers are silent; founding.h
  std::function<std::string()> waits_for;   // why this controller is of no group yet, and what to do; empty: it is
  std::function<void(MonotonicMs, std::move_only_function<void()>)> after;  // Drops the call if the controller stops.
  PendingBackup backup{};
};

}  // namespace gantry::controller
