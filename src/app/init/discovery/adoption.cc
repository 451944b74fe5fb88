#include "init/discovery/adoption.h"

#include <algorithm>

#include "base/checksum.h"
#include "base/letter_case.h"
#include "base/list_text.h"
#include "init/keda_options.h"

namespace gantry::init {
namespace {

using Planned = std::expected<void, Refusal>;

void warn_of_pause(const KubeAutoscaler& autoscaler, Workload& workload) {
  if (!autoscaler.is_paused) return;
  workload.warnings.emplace_back(
      "it is paused, and the output omits that annotation; a pause that a file has set ends when you apply it");
}

class AdoptionPlanner {
 public:
  AdoptionPlanner(const Inventory& inventory, const ObjectId& id, const GroupMatches& matches,
                  const AdoptionRules& rules)
      : inventory_(inventory), id_(id), matches_(matches), rules_(rules) {
    if (inventory.workloads.contains(id)) target_ = inventory.workloads.at(id);
  }

  std::expected<Adoption, Refusal> run(const Request& request, std::optional<EarlierFile> earlier) {
    out_.request = request;
    out_.workload.earlier = std::move(earlier);
    describe_target();
    const Planned read = read_autoscaler();
    if (!target_.owner_kind.empty() && out_.workload.applied.empty())
      return refuse(fmt::format("an operator's {} owns it, and would undo the scaling", target_.owner_kind));
    if (!read) return std::unexpected(read.error());
    if (!out_.workload.applied.empty()) {
      choose_groups_to_update();
      find_pin();
      return std::move(out_);
    }
    if (const Planned named = name_object(); !named) return std::unexpected(named.error());
    choose_groups();
    limit_bounds();
    return std::move(out_);
  }

 private:
  void describe_target() {
    Request& request = out_.request;
    request.api_version = target_.api_version;
    request.kind = id_.kind;
    request.name = id_.name;
    request.namespace_ = id_.namespace_name;
    if (!request.replicas && target_.replicas > 0 && inventory_.workloads.contains(id_))
      request.replicas = target_.replicas;
    out_.workload.is_from_inventory = true;
    if (inventory_.workloads.contains(id_)) out_.workload.replicas = target_.replicas;
    for (const RunningPod& pod : inventory_.pods) {
      if (pod.owner.namespace_name != id_.namespace_name || inventory_.workload_of(pod) != id_) continue;
      pods_.push_back(&pod);
      out_.workload.cpu_request_millicores = std::max(out_.workload.cpu_request_millicores, pod.cpu_request_millicores);
    }
  }

  static std::unexpected<Refusal> refuse(std::string reason, NextStep next = {}) {
    return std::unexpected(Refusal{std::move(reason), std::move(next)});
  }

  static std::unexpected<Refusal> refuse_conversion(const KubeAutoscaler& autoscaler, std::string_view problem,
                                                    NextStep next = {}) {
    return refuse(fmt::format("its {} {} {}", autoscaler.id.kind, autoscaler.id.name, problem), std::move(next));
  }

  // Call it last, so that the offered command meets no other obstacle.
  Planned require_take_over(const KubeAutoscaler& autoscaler) const {
    if (rules_.takes_over) return {};
    return refuse(fmt::format("the {} {} scales it; --take-over converts that", autoscaler.id.kind, autoscaler.id.name),
                  step_for_workload(id_, " --take-over"));
  }

  Planned read_autoscaler() {
    std::vector<const KubeAutoscaler*> found;
    bool has_hpa_of_keda = false;
    for (auto [entry, last] = inventory_.autoscalers.equal_range(id_); entry != last; ++entry) {
      has_hpa_of_keda |= entry->second.owner_kind == "ScaledObject";
      if (entry->second.owner_kind != "ScaledObject") found.push_back(&entry->second);
    }
    if (found.size() > 1)
      return refuse(fmt::format("both {} and {} scale it; delete one of them", found[0]->id.name, found[1]->id.name));
    if (has_hpa_of_keda && (found.empty() || found[0]->id.kind != "ScaledObject"))
      return refuse("it has a ScaledObject, which the input lacks; list scaledobjects too");
    if (found.empty()) return {};
    const KubeAutoscaler& autoscaler = *found[0];
    if (!autoscaler.owner_kind.empty()) {
      return refuse(fmt::format("an operator's {} owns its {} {}; turn off that autoscaling first",
                                autoscaler.owner_kind, autoscaler.id.kind, autoscaler.id.name));
    }
    return autoscaler.id.kind == "ScaledObject" ? read_scaled_object(autoscaler) : read_hpa(autoscaler);
  }

  Planned read_hpa(const KubeAutoscaler& autoscaler) {
    auto hpa = read_existing_hpa(autoscaler.json, autoscaler.id.name);
    if (!hpa) return refuse_conversion(autoscaler, "has a field that Gantry cannot read; --from-hpa names it");
    if (!hpa->other_metrics.empty() && !out_.request.hpa) {
      return refuse_conversion(autoscaler,
                               "has a metric that a ScaledObject cannot keep; pass a copy without it to --from-hpa");
    }
    out_.workload.hpa = std::move(*hpa);
    return require_take_over(autoscaler);
  }

  Planned read_scaled_object(const KubeAutoscaler& autoscaler) {
    if (out_.request.hpa) return refuse("a ScaledObject scales it, so it can have no other HPA");
    const auto is_convertible = [&](const kube::Trigger& trigger) {
      return is_kafka_trigger_of_keda(trigger) && reads_cluster(trigger, rules_.cluster);
    };
    const auto tree = read_applied_object(autoscaler.json, autoscaler.id.name);
    const bool converts = tree && std::ranges::any_of(tree->triggers(), is_convertible);
    if (autoscaler.has_trigger_of_gantry && !(converts && rules_.takes_over)) {
      start_from(autoscaler, out_.workload);
      counted_ = counted_groups(autoscaler, rules_.cluster);
      return {};
    }
    auto object = read_scaled_object_to_extend(autoscaler.json, autoscaler.id.name);
    if (!object) return refuse_conversion(autoscaler, "has a formula, or a field that Gantry cannot read");
    out_.request.idles_at_zero = object->parsed.idle_replica_count == 0;
    out_.workload.scaled_object = std::move(*object);
    warn_of_pause(autoscaler, out_.workload);
    if (const Planned converted = converts ? convert(autoscaler) : Planned(); !converted) return converted;
    if (!autoscaler.is_of_helm || !rules_.is_one_of_many) return require_take_over(autoscaler);
    const auto group = std::ranges::find_if(matches_, [&](const auto& one) { return runs(one.first); });
    return refuse_conversion(autoscaler, "belongs to a Helm chart, which must get the new one",
                             group == matches_.end() ? NextStep() : step_for_group(inventory_, group->first, &id_));
  }

  Planned convert(const KubeAutoscaler& autoscaler) {
    auto object = read_existing_scaled_object(autoscaler.json, autoscaler.id.name);
    if (!object) {
      return refuse_conversion(autoscaler,
                               "has a partitionLimitation, or Kafka triggers that differ in bootstrapServers");
    }
    for (const kube::Trigger& trigger : object->parsed.triggers) {
      if (!is_kafka_trigger_of_keda(trigger)) continue;
      if (reads_cluster(trigger, rules_.cluster) && runs(option_of(trigger, "consumerGroup"))) continue;
      return refuse_conversion(
          autoscaler, "has a Kafka trigger whose group was not found in its pods",
          {.arguments = object->groups.contains("") ? "-g GROUP --from-scaled-object -" : "--from-scaled-object -",
           .reads_workloads = false,
           .input = fmt::format("kubectl -n {} get scaledobject {} -o yaml", id_.namespace_name, autoscaler.id.name)});
    }
    if (object->needs_credentials && out_.request.access.credentials.empty()) {
      return refuse("its Kafka trigger logs in, and this command has not",
                    step_for_workload(id_, " --take-over --credentials NAME"));
    }
    out_.workload.scaled_object = std::move(*object);
    return {};
  }

  // Applying an object would replace another one of its name.
  Planned name_object() {
    constexpr std::size_t kNameSizeMax = 63;  // KEDA puts it into a label.
    if (out_.workload.scaled_object) return {};
    const auto is_taken = [&](const std::string& name) {
      return std::ranges::any_of(inventory_.autoscalers, [&](const auto& entry) {
        return entry.second.id == ObjectId{id_.namespace_name, name, "ScaledObject"};
      });
    };
    const auto has_workload = [&](const std::string& name, const std::string& kind) {
      return kind != id_.kind && inventory_.workloads.contains({id_.namespace_name, name, kind});
    };
    std::string& name = out_.workload.object_name = id_.name;
    const bool has_namesake = has_workload(name, "Deployment") || has_workload(name, "StatefulSet");
    if (is_taken(name) || (has_namesake && id_.kind != "Deployment")) name += "-" + lowered(id_.kind);
    if (is_taken(name)) return refuse(fmt::format("the ScaledObject {} scales another workload; rename it", name));
    if (name.size() > kNameSizeMax)
      return refuse(fmt::format("KEDA accepts names of up to {} characters", kNameSizeMax));
    return {};
  }

  bool runs(const std::string& group) const {
    if (rules_.named_groups.contains(group)) return true;
    const auto match = matches_.find(group);
    return match != matches_.end() && match->second.doubt.empty() && match->second.workloads.contains(id_) &&
           !rules_.excluded_groups.contains(group);
  }

  bool is_counted_by(const std::vector<KeptTrigger>& triggers, const std::string& group) const {
    return std::ranges::any_of(triggers,
                               [&](const KeptTrigger& one) { return counts_group(one.parsed, rules_.cluster, group); });
  }

  void choose_groups() {
    Workload& workload = out_.workload;
    const std::optional<ExistingScaledObject>& object = workload.scaled_object;
    std::set<std::string> names = rules_.named_groups;
    for (const auto& [group, match] : matches_) {
      if (match.workloads.contains(id_)) names.insert(group);
    }
    for (const std::string& group : names) {
      if (object && object->groups.contains(group)) {
        out_.groups.push_back({group, object->groups.at(group).topics});
      } else if (object && is_counted_by(object->other_triggers, group) && !rules_.named_groups.contains(group)) {
        continue;
      } else if (runs(group)) {
        out_.groups.push_back({group});
      } else if (rules_.excluded_groups.contains(group)) {
        workload.left_out[group] = "from --exclude-group";
      } else if (!workload.earlier || !is_counted_by(workload.earlier->triggers, group)) {
        workload.left_out[group] = matches_.at(group).doubt;
        if (!matches_.at(group).is_per_pod) workload.unmeasured.insert(group);
      }
    }
  }

  // A group that has a trigger needs no match, because only its topics are read.
  void choose_groups_to_update() {
    std::set<std::string> names = rules_.named_groups;
    for (const auto& [group, match] : matches_) {
      if (match.workloads.contains(id_) || (match.has_members && counted_.contains(group))) names.insert(group);
    }
    for (const std::string& group : names) {
      if (rules_.excluded_groups.contains(group)) {
        if (!counted_.contains(group)) out_.workload.left_out[group] = "from --exclude-group";
      } else if (runs(group) || counted_.contains(group)) {
        out_.groups.push_back({group});
      } else {
        out_.workload.left_out[group] = matches_.at(group).doubt;
        if (!matches_.at(group).is_per_pod) out_.workload.unmeasured.insert(group);
      }
    }
  }

  // The object does not record why it has its minimum, and the last release pinned the pods of any Service.
  void find_pin() {
    Workload& workload = out_.workload;
    if (!workload.unmeasured.empty()) workload.pin = "no trigger counts " + list_text(workload.unmeasured);
    for (const RunningPod* pod : pods_) {
      for (const KubeService* service : inventory_.services_of(*pod))
        workload.pin = fmt::format("the Service {} selects its pods", service->name);
    }
  }

  // Why requests, which no trigger sees, may need today's replicas. Empty: the pods get none.
  std::string why_it_serves() const {
    for (const RunningPod* pod : pods_) {
      for (const KubeService* service : inventory_.services_of(*pod)) {
        // Clients of gRPC find the pods through a headless Service, which needs no port for that.
        if (service->has_ports ? service->has_request_port : pod->has_grpc_port)
          return fmt::format("today's replicas: the Service {} may send requests to its pods", service->name);
      }
      if (!inventory_.has_services && pod->has_request_port)
        return "ASSUMED: today's replicas, because its pods have ports and the input has no Service; list those of all "
               "namespaces";
    }
    return {};
  }

  void limit_bounds() {
    Workload& workload = out_.workload;
    const bool has_autoscaler = workload.hpa || workload.scaled_object;
    const std::optional<std::int32_t> asked = out_.request.min_replicas;
    if (rules_.replaces_values && asked > 0) return;
    if (const std::string why = why_it_serves(); !why.empty() && !has_autoscaler && !(rules_.replaces_values && asked))
      workload.lowest_minimums.push_back({target_.replicas, why});
    if (!rules_.is_one_of_many) return;
    out_.request.min_replicas.reset();
    if (asked) {
      workload.lowest_minimums.push_back({*asked, "from --min-replicas"});
    } else if (!has_autoscaler) {
      workload.lowest_minimums.push_back({1, "0 would be safe; --min-replicas 0 allows it"});
    }
  }

  const Inventory& inventory_;
  const ObjectId& id_;
  const GroupMatches& matches_;
  const AdoptionRules& rules_;
  KubeWorkload target_;
  std::set<std::string> counted_;  // by Workload::applied
  std::vector<const RunningPod*> pods_;
  Adoption out_;
};

}  // namespace

Result<ObjectId> find_workload(const Inventory& inventory, const GroupMatches& matches, const Request& request,
                               const std::string& group) {
  const auto match = matches.find(group);
  const bool is_matched = match != matches.end() && match->second.doubt.empty();
  if (request.name.empty() && !is_matched) {
    return fail(Errc::not_found, "the workload of group {} is unknown, so pass --deployment or --statefulset: {}",
                group, match == matches.end() ? "the cluster has no such group" : match->second.doubt);
  }
  std::vector<ObjectId> found;
  for (const auto& [id, workload] : inventory.workloads) {
    const bool is_matching = is_matched && match->second.workloads.contains(id);
    const bool is_named = request.name.empty() ? is_matching : id.name == request.name && id.kind == request.kind;
    if (!is_named || (!request.namespace_.empty() && request.namespace_ != id.namespace_name)) continue;
    if (is_matching) return id;
    found.push_back(id);
  }
  if (found.size() == 1) return found.front();
  if (request.name.empty())
    return fail(Errc::invalid_argument, "group {} runs in {}", group, to_string(*match->second.workloads.begin()));
  return fail(Errc::invalid_argument, "--workloads: expected one {} {}, got {}; check its name and --namespace",
              request.kind, request.name, found.size());
}

std::expected<Adoption, Refusal> plan_adoption(const Inventory& inventory, const ObjectId& id,
                                               const GroupMatches& matches, const Request& request,
                                               const AdoptionRules& rules, std::optional<EarlierFile> earlier) {
  return AdoptionPlanner(inventory, id, matches, rules).run(request, std::move(earlier));
}

void add_match(const GroupMatch& match, GroupFacts& facts) {
  // Connect spreads a fixed number of tasks over its workers.
  if (!match.doubt.empty() || facts.is_connect) return;
  facts.members_per_pod = match.members_per_pod;
  const bool has_retry_listeners =
      !facts.is_streams && std::ranges::any_of(facts.topics, [](const auto& one) { return one.second.background; });
  if (!has_retry_listeners) return;
  const std::int64_t main_members = (facts.consumers.value_or(0) + match.pods - 1) / match.pods;
  facts.members_per_pod = static_cast<std::int32_t>(std::clamp<std::int64_t>(main_members, 1, match.members_per_pod));
}

void leave_out(const std::string& group, const Error& error, bool broadcasts, Workload& workload) {
  workload.left_out[group] = error.message;
  // Each member of a broadcasting group gets every message, however many there are.
  if (!broadcasts) workload.unmeasured.insert(group);
}

void start_from(const KubeAutoscaler& applied, Workload& workload) {
  const auto earlier = std::exchange(workload.earlier, std::nullopt);
  workload.applied = earlier && earlier->text.contains(pending_note(applied)) ? earlier->text : applied.json;
  warn_of_pause(applied, workload);
}

std::set<std::string> counted_groups(const KubeAutoscaler& autoscaler, const BrokerCluster& cluster) {
  std::set<std::string> groups;
  for (const kube::Trigger& trigger : read_applied_object(autoscaler.json, "").value_or(AppliedObject()).triggers()) {
    if (counts_group(trigger, cluster, group_of(trigger))) groups.insert(group_of(trigger));
  }
  return groups;
}

std::string pending_note(const KubeAutoscaler& applied) {
  return fmt::format("It has changes for the cluster's object with the checksum {:08x}.", crc32(applied.json));
}

}  // namespace gantry::init
