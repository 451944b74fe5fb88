// The command of `gantry init` that deals with a group or a workload which `--all` has left as it is. Pure.
#pragma once

#include "init/discovery/matching.h"

namespace gantry::init {

struct NextStep {
  std::string arguments{};  // without those that name the cluster, and without --workloads; empty: no command helps
  bool reads_workloads = true;
  std::string input{};          // a command whose output the arguments read
  std::string condition{};      // on which the command helps; empty: it always does
  bool repeats_options = true;  // such as this run's --target-delay
};

// Selects exactly this workload.
NextStep step_for_workload(const ObjectId& id, std::string_view flags);

// `id` is null if the group's workload is unknown. The command then has placeholders.
NextStep step_for_group(const Inventory& inventory, const std::string& group, const ObjectId* id);

// For a group whose match is in doubt.
NextStep step_for_match(const Inventory& inventory, const std::string& group, const GroupMatch& match);

}  // namespace gantry::init
