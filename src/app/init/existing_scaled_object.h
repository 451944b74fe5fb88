// A ScaledObject that the generated one replaces under the same name, with more triggers or with Gantry's in the place
// of KEDA's own Kafka triggers. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "init/kept_trigger.h"
#include "kube/scaled_object.h"

namespace gantry::init {

struct ExistingScaledObject {
  struct Group {
    std::set<std::string> topics;     // empty: all of the group's
    kube::StringMap options;          // that mean the same in Gantry's trigger, and that `init` does not choose
    std::string offset_reset_policy;  // with KEDA's default resolved
    std::string trigger_name;
    bool omits_topics = false;  // It names none, also not through the environment.
  };

  std::string name;
  std::string namespace_name;  // empty: the file names none
  kube::ScaleTargetRef target;
  std::int32_t min_replicas = 0;
  std::optional<std::int32_t> max_replicas;  // empty: only the partitions limited it
  bool states_maximum = false;
  kube::ScaledObject parsed;

  // What the Kafka triggers state. A value that comes from the pod's environment is missing.
  std::map<std::string, Group> groups;  // The name is empty if it comes from there.
  std::string bootstrap_servers;
  bool tls = false;
  bool needs_credentials = false;

  // These are written again as they are.
  std::vector<yaml::Entry> metadata;  // labels and annotations
  std::vector<yaml::Entry> spec;      // without the bounds and the triggers
  std::vector<KeptTrigger> other_triggers;

  std::vector<std::string> warnings;  // what must be moved by hand, and what is dropped
};

// Reads one ScaledObject from a manifest, or from the output of `kubectl get`. Errors: invalid_argument.
Result<ExistingScaledObject> read_existing_scaled_object(std::string_view text, const std::string& file);

// The same for an object that only gains triggers: it has no `groups`, and keeps all its triggers.
Result<ExistingScaledObject> read_scaled_object_to_extend(std::string_view text, const std::string& file);

}  // namespace gantry::init
