// Finds the workload that runs each consumer group, and never guesses. Pure.
#pragma once

#include <set>

#include "init/discovery/inventory.h"
#include "init/siblings.h"

namespace gantry::init {

struct GroupMatch {
  std::string doubt;             // why the group belongs to no single workload; empty: it belongs to the only one below
  std::set<ObjectId> workloads;  // in whose pods some of its members run, or seem to
  bool is_per_pod = false;       // Each pod has a group of its own, so more replicas take no work from it.
  bool has_members = false;
  bool has_one_workload = false;     // Every member runs in the only workload, whatever else is in doubt.
  std::int32_t members_per_pod = 0;  // without a doubt
  std::int32_t pods = 0;             // that have members
};

using GroupMatches = std::map<std::string, GroupMatch>;

// One entry for each group.
GroupMatches match_groups(const Inventory& inventory, const GroupMembers& groups, bool is_kafka);

}  // namespace gantry::init
