// Brings a ScaledObject that has Gantry's triggers up to date. Pure.
//
// The object is the starting point. New groups and topics are added, an option may replace a value, and the rest stays.
#pragma once

#include "init/discovery/adoption.h"

namespace gantry::init {

struct ObjectUpdate {
  std::string yaml;  // Only added triggers have comments.
  std::int32_t min_replicas = 0;
  std::int32_t max_replicas = 0;
  std::vector<std::string> changes;       // such as "topic refunds of group pay"
  std::set<std::string> unapplied_flags;  // They differ from the object, and may not replace its values.
  std::vector<std::string> warnings;
  std::vector<Proposal> groups;  // as in Workload::groups
};

// Starts from Workload::applied. A change that would make a trigger invalid is left out, with a warning.
Result<ObjectUpdate> update_object(const Request& request, const Workload& workload, const AdoptionRules& rules,
                                   const triggers::SourceTable& sources);

}  // namespace gantry::init
