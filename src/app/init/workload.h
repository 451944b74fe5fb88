// Combines the proposals for a workload's consumer groups into one autoscaler. Pure.
#pragma once

#include "init/existing_hpa.h"
#include "init/existing_scaled_object.h"
#include "init/proposal.h"
#include "triggers/source.h"

namespace gantry::init {

struct WatchedGroup {
  GroupFacts facts;
  Measurements measured{};
  bool is_named = true;  // by the user; otherwise it was found in the same processes
};

// What an earlier run has written for the workload, perhaps for another cluster.
struct EarlierFile {
  std::vector<KeptTrigger> triggers;  // Gantry's
  std::int32_t min_replicas = 0;
  std::int32_t max_replicas = 0;
  bool grows_in_one_step = false;
  std::vector<std::string> warnings;
  std::string text;  // the whole file
};

struct Workload {
  std::vector<WatchedGroup> groups;             // the named ones first; at least one, unless it has `applied`
  std::map<std::string, std::string> left_out;  // groups that it runs, or may run, with the reason why they are
  std::string unchecked;                        // why its other groups are unknown; empty: they are known
  std::optional<ExistingHpa> hpa;
  std::optional<std::int32_t> replicas{};               // by the API server
  std::optional<ExistingScaledObject> scaled_object{};  // that is taken over
  std::string applied{};                // instead of that: its ScaledObject with Gantry's triggers, as JSON or YAML
  std::vector<std::string> warnings{};  // about its autoscaler

  // These are known with --workloads.
  bool is_from_inventory = false;
  std::string object_name{};  // of a new ScaledObject; empty: the workload's
  std::int64_t cpu_request_millicores = 0;
  std::vector<Reasoned<std::int32_t>> lowest_minimums{};
  std::string pin{};                   // with `applied`: what may have set its minimum to the size that it had
  std::set<std::string> unmeasured{};  // of `left_out`: groups that may need all of today's replicas
  std::optional<EarlierFile> earlier{};
};

struct WorkloadProposal {
  Reasoned<std::int32_t> min_replicas;
  Reasoned<std::int32_t> max_replicas;
  Reasoned<std::string> trigger_type;
  std::vector<Proposal> groups;  // as in Workload::groups
  std::vector<KeptTrigger> kept_triggers;
  bool extends_earlier_file = false;  // Some of those are from Workload::earlier.
  std::vector<std::string> warnings;
  bool grows_in_one_step = false;  // The HPA must not divide a scale-out.
  bool has_short_window = false;   // The scaler times the scale-in, so the HPA needs only a short window.
};

// Why a `cpu` or `memory` trigger is a risk beside a trigger of Gantry's scaler, and what prevents it.
inline constexpr std::string_view kResourceTriggerRisk =
    "if the object is edited or KEDA restarts while no scaler replica is reachable, KEDA drops the lag metric from the "
    "HPA, and cpu or memory alone can shrink the workload";
inline constexpr std::string_view kResourceTriggerRemedy =
    "remove the cpu and memory triggers, pass the lag trigger through a scalingModifiers formula, or set "
    "minReplicaCount to a size that carries the usual load";

// The trigger as the scaler will get it.
triggers::TriggerDefinition trigger_definition(const TriggerOptions& options);

// For a plain HPA: one for each group.
std::vector<std::string> lag_metric_names(const Request& request, const WorkloadProposal& proposal);

Reasoned<std::string> trigger_type_for(bool is_kafka, std::int32_t min_replicas);

// Appends the risks of the object's settings to this trigger, unless `warnings` has them already.
void warn_of_trigger_settings(const kube::ScaledObject& object, const kube::Trigger& trigger,
                              const triggers::TriggerDefinition& definition, std::vector<std::string>& warnings);

// `request` without the flags that describe only the named groups.
Request request_for_found_groups(Request request);

Result<WorkloadProposal> propose_workload(const Request& request, const Workload& workload);

}  // namespace gantry::init
