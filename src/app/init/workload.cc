#include "init/workload.h"

#include <algorithm>
#include <ranges>

#include "base/list_text.h"
#include "base/words.h"
#include "init/scale_in_window.h"
#include "init/setting_risks.h"

namespace gantry::init {
namespace {

constexpr std::size_t kLeftOutWarningsMax = 5;

Result<void> check_hpa(const Request& request, const ExistingHpa& hpa) {
  if (request.hpa || hpa.other_metrics.empty()) return {};
  return fail(Errc::invalid_argument,
              "the HPA {} has a metric of type {}, which a ScaledObject cannot keep; pass a copy without it to "
              "--from-hpa and add a KEDA trigger for it, or pass --hpa",
              hpa.name, hpa.other_metrics.front().find("type")->text);
}

bool converts_triggers(const Workload& workload) {
  return workload.scaled_object && !workload.scaled_object->groups.empty();
}

Result<void> check_converted_groups(const Workload& workload) {
  for (const auto& [name, replaced] : workload.scaled_object->groups) {
    const auto has_name = [&name](const WatchedGroup& group) { return group.facts.group == name; };
    if (!name.empty() && std::ranges::none_of(workload.groups, has_name))
      return fail(Errc::invalid_argument, "the ScaledObject would lose its trigger for group {}", name);
  }
  return {};
}

// An earlier file is newer than the object in the cluster, so its triggers win.
void keep_triggers(const Request& request, const Workload& workload, WorkloadProposal& out) {
  const auto is_written = [&](const KeptTrigger& kept) {
    return is_trigger_of_gantry(kept.parsed) && std::ranges::any_of(workload.groups, [&](const WatchedGroup& group) {
             return counts_group(kept.parsed, {group.facts.is_kafka, request.access.addresses}, group.facts.group);
           });
  };
  std::vector<KeptTrigger> earlier = workload.earlier ? workload.earlier->triggers : std::vector<KeptTrigger>();
  std::erase_if(earlier, is_written);
  if (workload.scaled_object) out.kept_triggers = workload.scaled_object->other_triggers;
  std::erase_if(out.kept_triggers, [&](const KeptTrigger& kept) {
    const auto replaces_it = [&](const KeptTrigger& newer) { return is_same_trigger(newer.parsed, kept.parsed); };
    return is_written(kept) || std::ranges::any_of(earlier, replaces_it);
  });
  out.extends_earlier_file = !earlier.empty();
  std::ranges::move(earlier, std::back_inserter(out.kept_triggers));
  if (!out.extends_earlier_file) return;
  out.grows_in_one_step |= workload.earlier->grows_in_one_step;
}

// Each proposed trigger has a delay target, so only what is kept decides.
bool allows_short_window(const Request& request, const Workload& workload, const WorkloadProposal& proposal) {
  if (const std::optional<ExistingHpa>& hpa = workload.hpa) {
    // An HPA from an earlier run has the lag metrics, which are written again.
    const std::vector<std::string> own = lag_metric_names(request, proposal);
    const auto is_own = [&](const yaml::Node& metric) { return is_external_metric_in(metric, own); };
    if (!hpa->resource_metrics.empty() || !std::ranges::all_of(hpa->other_metrics, is_own)) return false;
  }
  const auto kept =
      proposal.kept_triggers | std::views::transform(&KeptTrigger::parsed) | std::ranges::to<std::vector>();
  return scaler_times_scale_in(kept, workload.scaled_object && workload.scaled_object->parsed.fallback);
}

void raise_to(const Reasoned<std::int32_t>& lowest, Reasoned<std::int32_t>& bound) {
  if (lowest.value > bound.value) bound = lowest;
}

// The maximum of an existing autoscaler stays, because it may protect what the workload calls.
void raise_bounds(const Request& request, const Workload& workload, WorkloadProposal& out) {
  const bool has_autoscaler = workload.hpa || workload.scaled_object;
  const std::int32_t today = workload.replicas.value_or(0);
  if (!request.min_replicas) {
    for (const Reasoned<std::int32_t>& lowest : workload.lowest_minimums) raise_to(lowest, out.min_replicas);
    if (out.extends_earlier_file) raise_to({workload.earlier->min_replicas, "from an earlier run"}, out.min_replicas);
    if (!has_autoscaler && !workload.unmeasured.empty()) {
      raise_to({today, "today's replicas: no trigger counts " + list_text(workload.unmeasured)}, out.min_replicas);
    }
  }
  if (request.max_replicas || workload.hpa || (workload.scaled_object && workload.scaled_object->max_replicas)) return;
  raise_to({today, "today's replicas, although not all of them get work"}, out.max_replicas);
  if (out.extends_earlier_file) raise_to({workload.earlier->max_replicas, "from an earlier run"}, out.max_replicas);
  raise_to({out.min_replicas.value, "the minimum"}, out.max_replicas);
}

// Returns why the workload must keep a replica. Empty: the triggers cover all its groups.
std::string warn_of_left_out(const Workload& workload, std::vector<std::string>& warnings) {
  std::set<std::string> names;
  for (const auto& [group, reason] : workload.left_out) {
    if (names.size() < kLeftOutWarningsMax)
      warnings.push_back(fmt::format("group {} is left out, so its backlog adds no replica: {}", group, reason));
    names.insert(group);
  }
  if (names.size() > kLeftOutWarningsMax)
    warnings.push_back(fmt::format("{} more groups are left out", names.size() - kLeftOutWarningsMax));
  if (!names.empty()) return fmt::format("no trigger counts {}", list_text(names));
  if (workload.unchecked.empty()) return {};
  warnings.push_back(fmt::format("the workload may run other groups; name each with -g: {}", workload.unchecked));
  return "ASSUMED: the workload may run groups that no trigger counts";
}

void choose_bounds(const Request& request, const Workload& workload, WorkloadProposal& out) {
  const auto with_group = [&](auto proposal, Reasoned<std::int32_t> bound) {
    if (out.groups.size() > 1 && !bound.is_from_option)
      bound.reason += fmt::format(" (group {})", workload.groups[proposal - out.groups.begin()].facts.group);
    return bound;
  };
  const auto strictest =
      std::ranges::max_element(out.groups, {}, [](const Proposal& one) { return one.min_replicas.value; });
  const auto largest =
      std::ranges::max_element(out.groups, {}, [](const Proposal& one) { return one.max_replicas.value; });
  const auto widest = std::ranges::max_element(out.groups, {}, &Proposal::useful_replicas);
  out.min_replicas = with_group(strictest, strictest->min_replicas);
  out.max_replicas = with_group(largest, largest->max_replicas);
  const std::string uncovered = warn_of_left_out(workload, out.warnings);
  if (!request.min_replicas && out.min_replicas.value == 0 && !uncovered.empty()) out.min_replicas = {1, uncovered};
  const bool keeps_size = !request.max_replicas && workload.is_from_inventory;
  if (!workload.hpa && !keeps_size && !widest->maximum_warning.empty()) out.warnings.push_back(widest->maximum_warning);
  if (const auto& object = workload.scaled_object) {
    const std::string reason = "from the ScaledObject " + object->name;
    if (!request.min_replicas && (converts_triggers(workload) || object->min_replicas >= out.min_replicas.value))
      out.min_replicas = {object->min_replicas, reason};
    if (!request.max_replicas && !converts_triggers(workload) && out.max_replicas.value > object->max_replicas) {
      out.warnings.push_back(fmt::format("the object keeps its maxReplicaCount, although the new triggers could use {}",
                                         plural(out.max_replicas.value, "replica")));
    }
    if (!request.max_replicas && object->max_replicas) out.max_replicas = {*object->max_replicas, reason};
    if (!request.max_replicas && out.max_replicas.value < out.min_replicas.value) out.max_replicas = out.min_replicas;
    if (!request.max_replicas && !object->max_replicas) {
      out.warnings.push_back(
          fmt::format("the object had no maxReplicaCount, and now has {}; raise it when you add partitions",
                      out.max_replicas.value));
    }
  }
  if (!workload.hpa) return;

  const std::string reason = "from the HPA " + workload.hpa->name;
  if (!request.min_replicas) out.min_replicas = {workload.hpa->min_replicas, reason};
  if (!request.max_replicas) out.max_replicas = {workload.hpa->max_replicas, reason};
}

void warn_of_other_members(const Request& request, std::int32_t replicas, const GroupFacts& facts,
                           std::vector<std::string>& warnings) {
  const std::int64_t own = std::int64_t{replicas} * consumers_per_replica(request, facts);
  if (facts.consumers <= own || facts.members_per_pod) return;
  const std::string share = own > 0 ? fmt::format("{:.2g}", static_cast<double>(own) / *facts.consumers) : "0.5";
  warnings.push_back(fmt::format(
      "group {} has {}, but the workload has {}; if another workload shares the group, add groupShare: \"{}\" to "
      "the trigger, or each is sized for the whole load; if a pod runs several consumers, set --consumers-per-replica",
      facts.group, plural(*facts.consumers, "consumer"), plural(replicas, "replica"), share));
}

bool keeps_resource_trigger(const Workload& workload) {
  const auto is_resource = [](const kube::Trigger& one) { return one.type == "cpu" || one.type == "memory"; };
  if (workload.scaled_object) return std::ranges::any_of(workload.scaled_object->parsed.triggers, is_resource);
  return workload.hpa && !workload.hpa->resource_metrics.empty();
}

void warn_of_operations(const Request& request, const Workload& workload, std::vector<std::string>& warnings) {
  if (const auto replicas = request.replicas ? request.replicas : workload.replicas) {
    for (const WatchedGroup& group : workload.groups)
      warn_of_other_members(group.is_named ? request : request_for_found_groups(request), *replicas, group.facts,
                            warnings);
    if (*replicas == 0 && !request.hpa)
      warnings.emplace_back(
          "the workload has 0 replicas, which deleting the ScaledObject restores; scale it to 1 first");
  }
  if (!request.hpa && keeps_resource_trigger(workload))
    warnings.push_back(fmt::format("{}; {}", kResourceTriggerRisk, kResourceTriggerRemedy));
}

// The settings of the generated object, without its triggers.
kube::ScaledObject resulting_object(const Workload& workload, const WorkloadProposal& proposal) {
  kube::ScaledObject object;
  if (workload.scaled_object) object = workload.scaled_object->parsed;
  if (workload.hpa) object.behavior = workload.hpa->parsed_behavior;
  object.min_replica_count = proposal.min_replicas.value;
  object.max_replica_count = proposal.max_replicas.value;
  return object;
}

void warn_of_settings(const Workload& workload, WorkloadProposal& out) {
  const kube::ScaledObject object = resulting_object(workload, out);
  kube::Trigger trigger;
  trigger.type = out.trigger_type.value;
  for (const Proposal& group : out.groups)
    warn_of_trigger_settings(object, trigger, trigger_definition(group.trigger), out.warnings);
}

// What KEDA's triggers state about a group. One whose name comes from the environment stands for each named group.
ExistingScaledObject::Group replaced_group(const Workload& workload, const WatchedGroup& group) {
  const auto& groups = workload.scaled_object->groups;
  if (groups.contains(group.facts.group)) return groups.at(group.facts.group);
  ExistingScaledObject::Group replaced;
  replaced.offset_reset_policy = "latest";  // It skips nothing, whatever the consumers use.
  if (group.is_named && groups.contains("")) replaced = groups.at("");
  if (workload.groups.size() > 1) replaced.trigger_name.clear();  // Names must be unique.
  return replaced;
}

Result<Proposal> propose_replacement(Request request, const WatchedGroup& group,
                                     const ExistingScaledObject::Group& replaced) {
  const bool keeps_policy = request.offset_reset_policy.empty();
  if (keeps_policy) request.offset_reset_policy = replaced.offset_reset_policy;
  request.names_topics |= !replaced.topics.empty();
  request.omits_topics = replaced.omits_topics;
  auto proposal = propose(request, group.facts, group.measured);
  if (!proposal) return proposal;
  proposal->trigger_name = replaced.trigger_name;
  const std::string topics = fmt::format("{}", fmt::join(replaced.topics, ","));
  for (TriggerOption& option : proposal->trigger) {
    if ((option.name == "offsetResetPolicy" && keeps_policy) || (option.name == "topic" && option.value == topics))
      option.reason = "as for KEDA's trigger";
  }
  for (const auto& [name, value] : replaced.options) proposal->trigger.push_back({name, value, "from KEDA's trigger"});
  return proposal;
}

}  // namespace

triggers::TriggerDefinition trigger_definition(const TriggerOptions& options) {
  triggers::Parameters metadata;
  for (const TriggerOption& option : options) {
    if (option.value) metadata[option.name] = *option.value;
  }
  return triggers::external_definition(std::move(metadata));
}

std::vector<std::string> lag_metric_names(const Request& request, const WorkloadProposal& proposal) {
  std::vector<std::string> names{
      fmt::format("{}{}{}-lag", request.namespace_, request.namespace_.empty() ? "" : ".", request.name)};
  while (names.size() < proposal.groups.size()) names.push_back(fmt::format("{}-{}", names.front(), names.size() + 1));
  return names;
}

Reasoned<std::string> trigger_type_for(bool is_kafka, std::int32_t min_replicas) {
  if (is_kafka || min_replicas > 0) return {"external", ""};
  return {"external-push", "starts the first replica as soon as a message arrives"};
}

void warn_of_trigger_settings(const kube::ScaledObject& object, const kube::Trigger& trigger,
                              const triggers::TriggerDefinition& definition, std::vector<std::string>& warnings) {
  SettingRisks risks = risks_to_target(object, trigger, definition);
  if (idle_replicas(object) == 0) risks.append_range(risks_of_skipping(definition));
  for (const SettingRisk& risk : risks) {
    std::string text = fmt::format("{}: {}; {}", risk.setting, risk.consequence, risk.remedy);
    if (!std::ranges::contains(warnings, text)) warnings.push_back(std::move(text));
  }
}

Request request_for_found_groups(Request request) {
  request.names_topics = false;
  request.capacity.reset();
  request.consumers_per_replica.reset();
  return request;
}

Result<WorkloadProposal> propose_workload(const Request& request, const Workload& workload) {
  if (const auto valid = workload.hpa ? check_hpa(request, *workload.hpa) : Result<void>(); !valid)
    return std::unexpected(valid.error());
  if (const auto valid = converts_triggers(workload) ? check_converted_groups(workload) : Result<void>(); !valid)
    return std::unexpected(valid.error());
  WorkloadProposal out;
  for (const WatchedGroup& group : workload.groups) {
    const Request own = group.is_named ? request : request_for_found_groups(request);
    auto proposal = converts_triggers(workload) ? propose_replacement(own, group, replaced_group(workload, group))
                                                : propose(own, group.facts, group.measured);
    const bool is_alone = workload.groups.size() == 1;
    if (!proposal)
      return std::unexpected(is_alone ? proposal.error() : in_context("group " + group.facts.group, proposal.error()));
    for (const std::string& warning : proposal->warnings)
      out.warnings.push_back(is_alone ? warning : fmt::format("group {}: {}", group.facts.group, warning));
    out.groups.push_back(std::move(*proposal));
    out.grows_in_one_step = out.grows_in_one_step || group.facts.cooperative_poll_records > 0;
  }
  if (workload.scaled_object) std::ranges::copy(workload.scaled_object->warnings, std::back_inserter(out.warnings));
  out.warnings.append_range(workload.warnings);
  keep_triggers(request, workload, out);
  if (workload.is_from_inventory) {
    for (const KeptTrigger& kept : out.kept_triggers) out.warnings.append_range(warnings_of_secrets({kept.parsed}));
  }
  out.has_short_window = allows_short_window(request, workload, out);
  choose_bounds(request, workload, out);
  if (workload.is_from_inventory) raise_bounds(request, workload, out);
  warn_of_operations(request, workload, out.warnings);
  if (out.min_replicas.value > out.max_replicas.value) {
    return fail(Errc::invalid_argument, "the minimum of {} ({}) is above the maximum of {} ({}); set both",
                out.min_replicas.value, out.min_replicas.reason, out.max_replicas.value, out.max_replicas.reason);
  }
  out.trigger_type = trigger_type_for(workload.groups.front().facts.is_kafka, out.min_replicas.value);
  warn_of_settings(workload, out);
  if (!out.extends_earlier_file) return out;
  for (const std::string& warning : workload.earlier->warnings) {
    if (std::ranges::count(out.warnings, warning) == 0) out.warnings.push_back(warning);
  }
  return out;
}

}  // namespace gantry::init
