#include "init/discovery/adoption.h"

#include <algorithm>

#include "base/letter_case.h"
#include "base/shell_word.h"
#include "init/keda_options.h"

namespace gantry::init {
namespace {

using Planned = std::expected<void, Refusal>;

class AdoptionPlanner {
 public:
  AdoptionPlanner(const Inventory& inventory, const ObjectId& id, const GroupMatches& matches,
                  const AdoptionRules& rules)
      : inventory_(inventory), id_(id), matches_(matches), rules_(rules), target_(inventory.workloads.at(id)) {}

  std::expected<Adoption, Refusal> run(const Request& request, std::optional<EarlierFile> earlier) {
    out_.request = request;
    out_.workload.earlier = std::move(earlier);
    if (!target_.owner_kind.empty())
      return refuse(fmt::format("an operator's {} owns it, and would undo the scaling", target_.owner_kind));
    describe_target();
    if (const Planned read = read_autoscaler(); !read) return std::unexpected(read.error());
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
    if (!request.replicas && target_.replicas > 0) request.replicas = target_.replicas;
    out_.workload.is_from_inventory = true;
    out_.workload.replicas = target_.replicas;
    for (const RunningPod& pod : inventory_.pods) {
      if (pod.owner.namespace_name != id_.namespace_name || inventory_.workload_of(pod) != id_) continue;
      pods_.push_back(&pod);
      out_.workload.cpu_request_millicores = std::max(out_.workload.cpu_request_millicores, pod.cpu_request_millicores);
    }
  }

  std::string selection() const {
    return fmt::format("--all --workloads FILE --namespace {} --name {}", id_.namespace_name, id_.name);
  }

  // The command that converts one autoscaler, and shows what is in its way.
  std::unexpected<Refusal> refuse_conversion(const KubeAutoscaler& autoscaler, std::string_view problem) const {
    const bool is_hpa = autoscaler.id.kind != "ScaledObject";
    return std::unexpected(Refusal{fmt::format("its {} {} {}", autoscaler.id.kind, autoscaler.id.name, problem),
                                   is_hpa ? "-g GROUP --from-hpa -" : "--from-scaled-object -",
                                   fmt::format("kubectl -n {} get {} {} -o yaml", id_.namespace_name,
                                               is_hpa ? "hpa" : "scaledobject", autoscaler.id.name)});
  }

  std::unexpected<Refusal> refuse(std::string reason, std::string_view flags = "") const {
    return std::unexpected(Refusal{std::move(reason), selection() + std::string(flags)});
  }

  std::unexpected<Refusal> ask_for_take_over(const KubeAutoscaler& autoscaler) const {
    return refuse(fmt::format("the {} {} scales it; --take-over converts that", autoscaler.id.kind, autoscaler.id.name),
                  " --take-over");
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
    if (!rules_.takes_over) return ask_for_take_over(autoscaler);
    auto hpa = read_existing_hpa(autoscaler.json, autoscaler.id.name);
    if (!hpa) return refuse_conversion(autoscaler, "cannot be converted");
    if (!hpa->other_metrics.empty() && !out_.request.hpa)
      return refuse_conversion(autoscaler, "has a metric that a ScaledObject cannot keep");
    out_.workload.hpa = std::move(*hpa);
    return {};
  }

  Planned read_scaled_object(const KubeAutoscaler& autoscaler) {
    if (out_.request.hpa) return refuse("a ScaledObject scales it, so it can have no other HPA");
    auto object = read_scaled_object_to_extend(autoscaler.json, autoscaler.id.name);
    if (!object) return refuse_conversion(autoscaler, "has a formula, or a field that Gantry cannot read");
    const std::vector<kube::Trigger>& triggers = object->parsed.triggers;
    if (!rules_.takes_over && std::ranges::none_of(triggers, is_trigger_of_gantry))
      return ask_for_take_over(autoscaler);
    const auto is_convertible = [&](const kube::Trigger& trigger) {
      return is_kafka_trigger_of_keda(trigger) && reads_cluster(trigger, rules_.cluster);
    };
    out_.request.idles_at_zero = object->parsed.idle_replica_count == 0;
    if (rules_.takes_over && std::ranges::any_of(triggers, is_convertible)) return convert(autoscaler);
    out_.workload.scaled_object = std::move(*object);
    return {};
  }

  Planned convert(const KubeAutoscaler& autoscaler) {
    auto object = read_existing_scaled_object(autoscaler.json, autoscaler.id.name);
    if (!object) return refuse_conversion(autoscaler, "has a Kafka trigger that cannot be converted");
    for (const kube::Trigger& trigger : object->parsed.triggers) {
      if (!is_kafka_trigger_of_keda(trigger)) continue;
      if (!reads_cluster(trigger, rules_.cluster) || !runs(option_of(trigger, "consumerGroup")))
        return refuse_conversion(autoscaler, "has a Kafka trigger whose group was not found in its pods");
    }
    if (object->needs_credentials && out_.request.access.credentials.empty())
      return refuse("its Kafka trigger logs in, and this command has not", " --take-over --credentials NAME");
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

  // Why requests, which no trigger sees, may need today's replicas. Empty: the pods get none.
  std::string why_it_serves() const {
    for (const RunningPod* pod : pods_) {
      const std::vector<const KubeService*> services = inventory_.services_of(*pod);
      if (!services.empty()) return fmt::format("today's replicas: the Service {} selects its pods", services[0]->name);
      if (!inventory_.has_services && pod->ports)
        return "ASSUMED: today's replicas, because its pods have ports and the input has no Service; list those of all "
               "namespaces";
    }
    return {};
  }

  void limit_bounds() {
    Workload& workload = out_.workload;
    const bool has_autoscaler = workload.hpa || workload.scaled_object;
    if (const std::string why = why_it_serves(); !why.empty() && !has_autoscaler)
      workload.lowest_minimums.push_back({target_.replicas, why});
    if (!rules_.is_one_of_many) return;
    if (const auto asked = std::exchange(out_.request.min_replicas, std::nullopt)) {
      workload.lowest_minimums.push_back({*asked, "from --min-replicas"});
    } else if (!has_autoscaler) {
      workload.lowest_minimums.push_back({1, "0 would be safe; --min-replicas 0 allows it"});
    }
  }

  const Inventory& inventory_;
  const ObjectId& id_;
  const GroupMatches& matches_;
  const AdoptionRules& rules_;
  const KubeWorkload& target_;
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

void leave_out(const std::string& group, const Error& error, Workload& workload) {
  workload.left_out[group] = error.message;
  // Each member of a broadcasting group gets every message, however many there are.
  if (!error.message.contains(lag::kBroadcasts)) workload.unmeasured.insert(group);
}

std::string arguments_for_group(const Inventory& inventory, const std::string& group, const ObjectId* id) {
  const std::string named = "-g " + as_shell_word(group);
  if (id == nullptr) return named + " --deployment NAME --namespace NAMESPACE";
  const auto workload = inventory.workloads.find(*id);
  if (workload == inventory.workloads.end() || !workload->second.owner_kind.empty())
    return fmt::format("{} --scale-target API_VERSION/KIND/NAME --namespace {}", named, id->namespace_name);
  std::string target = fmt::format("--{} {}", lowered(id->kind), id->name);
  if (id->kind == "Rollout") target = "--scale-target argoproj.io/v1alpha1/Rollout/" + id->name;
  return fmt::format("{} {} --namespace {} --workloads FILE", named, target, id->namespace_name);
}

}  // namespace gantry::init
