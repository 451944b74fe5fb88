#include "cli/init_all.h"

#include <fnmatch.h>

#include <ranges>

#include "base/escape.h"
#include "base/list_text.h"
#include "base/words.h"
#include "cli/init_cluster.h"
#include "cli/init_steps.h"
#include "cli/init_summary.h"
#include "cli/output.h"
#include "init/discovery/object_update.h"
#include "init/discovery/output_directory.h"
#include "init/yaml_files.h"

namespace gantry::cli {
namespace {

constexpr std::string_view kGitOpsNote =
    "If Git or a chart sets spec.replicas, follow GitOps in the manual: a sync undoes the scaling, and only removing "
    "the field can leave one pod.";

class InitAllRun {
 public:
  InitAllRun(const InitOptions& options, std::optional<InstalledScaler> scaler, init::Inventory inventory,
             std::optional<init::OutputDirectory> directory)
      : options_(options),
        scaler_(std::move(scaler)),
        inventory_(std::move(inventory)),
        directory_(std::move(directory)),
        request_(options.request) {}

  Result<void> run() {
    const std::size_t selected = count_selected();
    if (selected == 0)
      return fail(Errc::invalid_argument, "--workloads has no workload that --namespace and --name select");
    if (lacks_scaled_objects())
      return fail(
          Errc::invalid_argument,
          "--workloads has KEDA's HPAs, but no ScaledObject, so the output would lose them; list scaledobjects too");
    const auto access = cluster_.connect(workload_namespaces(options_, inventory_));
    if (!access) return std::unexpected(access.error());
    request_.access = *access;
    if (auto matched = match_groups(); !matched) return matched;
    rules_ = adoption_rules(options_, request_.access, cluster_.live().broker_addresses());
    rules_.replaces_values =
        selected == 1 && options_.names.size() == 1 && options_.names.front().find_first_of("*?[") == std::string::npos;
    find_applied();
    for (const init::ObjectId& id : find_workloads()) plan(id);
    inventory_.pods = decltype(inventory_.pods)();  // The watch needs their memory.
    inspect();
    cluster_.warn_of_unreachable();
    if (scaler_ && request_.authentication.empty()) cluster_.warn(scaler_->need_of_certificates());
    watch();
    return write_all();
  }

 private:
  bool is_selected(const init::ObjectId& id) const {
    const auto fits = [&](const std::string& pattern) { return fnmatch(pattern.c_str(), id.name.c_str(), 0) == 0; };
    const std::string& wanted = options_.request.namespace_;
    return (wanted.empty() || wanted == id.namespace_name) &&
           (options_.names.empty() || std::ranges::any_of(options_.names, fits));
  }

  // An existing object may scale a kind that the inventory lacks.
  std::size_t count_selected() const {
    auto ids = std::views::keys(inventory_.workloads) | std::ranges::to<std::set>();
    for (const auto& [target, autoscaler] : inventory_.autoscalers) {
      if (autoscaler.has_trigger_of_gantry) ids.insert(target);
    }
    return std::ranges::count_if(ids, [this](const init::ObjectId& id) { return is_selected(id); });
  }

  // kubectl still prints the other kinds if it may not list one.
  bool lacks_scaled_objects() const {
    const auto is_object = [](const auto& one) { return one.second.id.kind == "ScaledObject"; };
    const auto is_of_keda = [this](const auto& one) {
      return one.second.owner_kind == "ScaledObject" && is_selected(one.first);
    };
    return std::ranges::none_of(inventory_.autoscalers, is_object) &&
           std::ranges::any_of(inventory_.autoscalers, is_of_keda);
  }

  bool is_excluded(const std::string& group) const { return std::ranges::contains(options_.excluded_groups, group); }

  void list_group(const std::string& group, const std::string& reason, const init::NextStep& step = {}) {
    summary_.add_finding(fmt::format("Group {} is left out: {}", group, reason), step);
  }

  Result<void> match_groups() {
    auto listed = cluster_.live().read_members();
    if (!listed) return std::unexpected(cluster_.with_remedy(in_context("listing the groups", listed.error())));
    matches_ = init::match_groups(inventory_, listed->members, options_.kafka.selected());
    denied_ = std::move(listed->denied);
    return {};
  }

  void find_applied() {
    std::vector<std::string> owned;
    for (const auto& [target, autoscaler] : inventory_.autoscalers) {
      if (!autoscaler.has_trigger_of_gantry) continue;
      counted_.merge(init::counted_groups(autoscaler, rules_.cluster));
      if (!is_selected(target)) continue;
      if (autoscaler.is_of_helm || !autoscaler.owner_kind.empty()) {
        owned_.insert(target);
        owned.push_back(fmt::format("{} ({})", init::to_string(autoscaler.id),
                                    autoscaler.owner_kind.empty() ? "Helm" : autoscaler.owner_kind));
      } else {
        applied_.emplace(target, &autoscaler);
      }
    }
    if (!owned.empty())
      summary_.add_finding(
          fmt::format("Not printed, because Helm or an operator owns them: {}", fmt::join(owned, ", ")));
  }

  // Returns the workloads that get an object, and lists the groups that get no trigger.
  std::set<init::ObjectId> find_workloads() {
    auto found = std::views::keys(applied_) | std::ranges::to<std::set>();
    std::vector<std::string> idle;
    std::int64_t unselected = 0;
    for (const auto& [group, match] : matches_) {
      if (is_excluded(group)) continue;
      const init::ObjectId* id = match.doubt.empty() ? &*match.workloads.begin() : nullptr;
      if (match.has_one_workload && !is_selected(*match.workloads.begin())) {
        ++unselected;
      } else if (id != nullptr && !owned_.contains(*id)) {
        found.insert(*id);
      } else if (counted_.contains(group)) {
        continue;
      } else if (id != nullptr) {
        list_group(group, fmt::format("the ScaledObject of {} has an owner, which must add it", init::to_string(*id)),
                   init::step_for_group(inventory_, group, id));
      } else if (match.has_members) {
        list_group(group, match.doubt, init::step_for_match(inventory_, group, match));
      } else {
        idle.push_back(group);
      }
    }
    list_idle(idle);
    for (const auto& [group, error] : denied_) {
      if (!is_excluded(group) && !counted_.contains(group)) list_group(group, error.message);
    }
    if (unselected > 0) summary_.add_finding("Not selected: the workloads of " + plural(unselected, "group"));
    return found;
  }

  // A group without offsets consumes nothing, such as that of Kafka Connect's workers.
  void list_idle(const std::vector<std::string>& groups) {
    std::vector<std::string> idle;
    for (const auto batch : groups | std::views::chunk(init::kGroupsPerBatchMax)) {
      const auto results = cluster_.live().have_offsets({batch.begin(), batch.end()});
      for (const auto& [group, has_offsets] : std::views::zip(batch, results)) {
        if (!has_offsets) list_group(group, has_offsets.error().message);
        if (has_offsets.value_or(false)) idle.push_back(group);
      }
    }
    if (idle.empty()) return;
    init::NextStep step = init::step_for_group(inventory_, "GROUP", nullptr);
    step.condition = "if more replicas would share its work";
    summary_.add_finding(
        fmt::format("Left out, because the brokers list no member (the consumers are stopped, {}): {}",
                    options_.kafka.selected() ? "assign their own partitions as Flink does, or use KIP-1071"
                                              : "or behind Apache's proxy",
                    fmt::join(idle, ", ")),
        step);
  }

  std::vector<std::string> groups_in(const init::ObjectId& id) const {
    std::vector<std::string> groups;
    for (const auto& [group, match] : matches_) {
      if (match.doubt.empty() && match.workloads.contains(id)) groups.push_back(group);
    }
    return groups;
  }

  void list_workload(const init::ObjectId& id, const init::Refusal& refusal) {
    const std::vector<std::string> groups = groups_in(id);
    const std::string subject =
        applied_.contains(id)
            ? "keeps its object as it is"
            : fmt::format("with group{} {} is left out", groups.size() > 1 ? "s" : "", fmt::join(groups, ", "));
    summary_.add_finding(fmt::format("{} {}: {}", init::to_string(id), subject, refusal.reason), refusal.next);
  }

  void plan(const init::ObjectId& id) {
    if (const auto allowed = cluster_.check_credentials(id.namespace_name); !allowed)
      return list_workload(id, {allowed.error().message});
    const init::ObjectId& file = applied_.contains(id) ? file_of(*applied_.find(id)) : id;
    auto earlier = directory_ ? directory_->read(file) : std::nullopt;
    if (!earlier) {
      kept_files_.insert(file);
      // The command for a single workload prints its object instead.
      const std::vector<std::string> groups = groups_in(id);
      return list_workload(id,
                           {earlier.error().message,
                            groups.empty() ? init::NextStep() : init::step_for_group(inventory_, groups.front(), &id)});
    }
    auto adoption = init::plan_adoption(inventory_, id, matches_, request_, rules_, std::move(*earlier));
    if (!adoption) return list_workload(id, adoption.error());
    if (adoption->groups.empty() && adoption->workload.applied.empty())
      return list_workload(id, {"the triggers of its ScaledObject count these groups already"});
    adoptions_.emplace(id, std::move(*adoption));
  }

  // No command is offered, because it would meet the same error.
  void leave_out(const init::ObjectId& id, const std::string& group, const Error& error, bool broadcasts) {
    init::leave_out(group, error, broadcasts, adoptions_.at(id).workload);
    if (!counted_.contains(group)) list_group(group, error.message);
  }

  void inspect() {
    std::vector<std::pair<const init::ObjectId*, init::GroupQuery>> all;
    for (auto& [id, adoption] : adoptions_) {
      for (init::GroupQuery& query : std::exchange(adoption.groups, {})) all.emplace_back(&id, std::move(query));
    }
    for (const auto batch : all | std::views::chunk(init::kGroupsPerBatchMax)) {
      auto inspected = cluster_.live().inspect(std::views::values(batch) | std::ranges::to<std::vector>());
      for (auto&& [asked, facts] : std::views::zip(batch, inspected))
        add_group(*asked.first, asked.second.group, facts);
    }
  }

  void add_group(const init::ObjectId& id, const std::string& group, Result<init::GroupFacts>& facts) {
    init::Adoption& adoption = adoptions_.at(id);
    if (facts && matches_.at(group).workloads.contains(id)) init::add_match(matches_.at(group), *facts);
    const auto valid = facts ? cluster_.check_group(adoption.request, *facts) : std::unexpected(facts.error());
    if (valid) {
      adoption.workload.groups.push_back({std::move(*facts)});
    } else {
      leave_out(id, group, valid.error(), facts && facts->broadcasts);
    }
  }

  void watch() {
    std::vector<std::pair<const init::Request*, init::WatchedGroup*>> groups;
    for (auto& [id, adoption] : adoptions_) {
      for (init::WatchedGroup& group : adoption.workload.groups) groups.emplace_back(&adoption.request, &group);
    }
    const std::vector<Result<void>> results = watch_groups(options_, cluster_.live(), groups);
    auto next = results.begin();
    for (auto& [id, adoption] : adoptions_) {
      for (init::WatchedGroup& group : std::exchange(adoption.workload.groups, {})) {
        if (const Result<void>& watched = *next++; watched) {
          adoption.workload.groups.push_back(std::move(group));
        } else {
          leave_out(id, group.facts.group, watched.error(), group.facts.broadcasts);
        }
      }
    }
  }

  // A file is named after its workload, unless the inventory lacks that or it has several objects.
  const init::ObjectId& file_of(const std::pair<const init::ObjectId, const init::KubeAutoscaler*>& applied) const {
    const auto& [target, object] = applied;
    return inventory_.workloads.contains(target) && applied_.lower_bound(target)->second == object ? target
                                                                                                   : object->id;
  }

  Result<void> emit(const init::ObjectId& file, const std::string& manifest) {
    if (auto saved = directory_ ? directory_->write(file, manifest) : Result<void>(); !saved) return saved;
    if (!directory_) stream_ += "---\n" + manifest;
    ++written_;
    return {};
  }

  void keep_values(const init::Adoption& adoption, const init::WorkloadProposal& proposal) {
    if (!options_.values_file.empty() && !values_ && !adoption.workload.groups.empty())
      values_ = values_text(options_, adoption.request, adoption.workload, proposal, warnings_);
  }

  void list_minimum(const init::ObjectId& id, const init::Workload& workload, const init::Reasoned<std::int32_t>& min) {
    const std::optional<std::int32_t> asked = options_.request.min_replicas;
    const std::int32_t lowest = std::max(1, asked.value_or(1));
    const std::string name = init::to_string(id);
    if (min.value > lowest && !workload.hpa && !workload.scaled_object) {
      init::NextStep step = init::step_for_workload(id, fmt::format(" --min-replicas {}", lowest));
      step.condition = "if it can run with fewer";
      summary_.add_finding(fmt::format("{} stays pinned at {} replicas{} ({})", name, min.value,
                                       asked ? ", so --min-replicas is not applied" : "", min.reason),
                           step);
    } else if (asked && min.value != asked) {
      summary_.add_finding(fmt::format("--min-replicas is not applied to {} ({})", name, min.reason));
    }
  }

  Result<void> write_new(const init::ObjectId& id, const init::Adoption& adoption) {
    const init::Workload& workload = adoption.workload;
    auto proposal = init::propose_workload(adoption.request, workload);
    if (!proposal) return std::unexpected(proposal.error());
    keep_values(adoption, *proposal);
    std::vector<std::string> notes = watch_notes(options_, workload);
    notes.emplace_back(kGitOpsNote);
    for (const std::string& warning : proposal->warnings) notes.push_back(std::string(init::kWarningMark) + warning);
    if (auto saved = emit(id, init::manifest_yaml(adoption.request, workload, *proposal, notes)); !saved) return saved;
    const auto name_of = [](const init::WatchedGroup& group) { return group.facts.group; };
    summary_.add_object(
        fmt::format("{}: {} to {} replicas for {}{}", init::to_string(id), proposal->min_replicas.value,
                    proposal->max_replicas.value,
                    list_text(workload.groups | std::views::transform(name_of) | std::ranges::to<std::vector>()),
                    proposal->warnings.empty() ? "" : "; see the warnings above its object"));
    list_minimum(id, workload, proposal->min_replicas);
    has_new_objects_ = true;
    return {};
  }

  // Nothing that a watch or a moment decides may enter the text of an unchanged object.
  Result<void> write_update(const init::ObjectId& id, const init::Adoption& adoption) {
    const init::Workload& workload = adoption.workload;
    const auto update = init::update_object(adoption.request, workload, rules_, cluster_.sources());
    if (!update) return std::unexpected(update.error());
    keep_values(adoption, {});
    const auto& applied = *applied_.find(id);
    std::vector<std::string> notes;
    if (directory_ && (!update->changes.empty() || workload.applied != applied.second->json))
      notes.push_back(init::pending_note(*applied.second));
    if (auto saved = emit(file_of(applied), init::updated_manifest_yaml(update->yaml, notes)); !saved) return saved;
    const std::string name = init::to_string(id);
    if (update->changes.empty()) {
      unchanged_.push_back(name);
    } else {
      summary_.add_object(fmt::format("{}: {} to {} replicas; updated for {}", name, update->min_replicas,
                                      update->max_replicas, fmt::join(update->changes, ", ")));
    }
    for (const std::string& warning : update->warnings)
      summary_.add_finding(fmt::format("{}{}: {}", init::kWarningMark, name, warning));
    for (const std::string& flag : update->unapplied_flags) summary_.add_unapplied(flag, id);
    if (update->min_replicas > 1 && update->min_replicas == workload.replicas && !workload.pin.empty()) {
      init::NextStep step = init::step_for_workload(id, " --min-replicas 1");
      step.condition = "if it can run with fewer";
      step.repeats_options = false;
      summary_.add_finding(
          fmt::format("{} stays at its minimum of {} replicas, and {}", name, update->min_replicas, workload.pin),
          step);
    }
    return {};
  }

  // An existing object that is missing from the output could be pruned, so no other error keeps it out.
  Result<void> write_unchanged(const init::ObjectId& id) {
    for (auto [entry, last] = applied_.equal_range(id); entry != last; ++entry) {
      if (kept_files_.contains(file_of(*entry))) continue;
      const auto object = init::read_applied_object(entry->second->json, "");
      if (!object) return fail(Errc::unavailable, "{} cannot be read", init::to_string(entry->second->id));
      if (auto saved = emit(file_of(*entry), init::updated_manifest_yaml(object->yaml(), {})); !saved) return saved;
      for (const std::string& warning : init::warnings_of_secrets(object->triggers()))
        summary_.add_finding(fmt::format("{}{}: {}", init::kWarningMark, init::to_string(id), warning));
    }
    return {};
  }

  // Fails only if the output is incomplete, or if the options for the only workload contradict each other.
  Result<void> write_one(const init::ObjectId& id) {
    Result<void> done;
    if (const auto found = adoptions_.find(id); found != adoptions_.end()) {
      const init::Workload& workload = found->second.workload;
      if (!workload.applied.empty() || !workload.groups.empty()) {
        done = workload.applied.empty() ? write_new(id, found->second) : write_update(id, found->second);
        if (done || (rules_.replaces_values && done.error().code == Errc::invalid_argument)) return done;
        list_workload(id, {done.error().message});
      }
    }
    if (done || done.error().code != Errc::unavailable) done = write_unchanged(id);
    return done || done.error().code == Errc::already_exists ? Result<void>() : done;
  }

  void print_summary() {
    if (!unchanged_.empty()) summary_.add_object(fmt::format("Unchanged: {}", fmt::join(unchanged_, ", ")));
    for (const std::string& line : summary_.lines()) print_error(escape_line(line));
    for (const std::string& warning : warnings_) print_error(escape_line(std::string(init::kWarningMark) + warning));
    if (written_ == 0) return;
    print_error(escape_line(fmt::format("Wrote {}{}.{}{}", plural(written_, "ScaledObject"),
                                        directory_ ? " to " + options_.output_directory : "",
                                        has_new_objects_ ? " " : "", has_new_objects_ ? kGitOpsNote : "")));
  }

  Result<void> write_all() {
    auto ids = std::views::keys(applied_) | std::ranges::to<std::set>();
    ids.insert_range(std::views::keys(adoptions_));
    Result<void> saved;
    for (const init::ObjectId& id : ids) {
      if (auto done = write_one(id); !done) saved = std::move(done);
      adoptions_.erase(id);
    }
    if (const auto listed = directory_ && written_ > 0 ? directory_->write_kustomization() : Result<void>(); !listed) {
      if (listed.error().code != Errc::already_exists) saved = listed;
      cluster_.warn(listed.error().message + "; add any new files to it");
    }
    if (values_ && saved) saved = *values_ ? write_values(options_, **values_) : std::unexpected(values_->error());
    if (auto printed = print_manifests(stream_); !printed) return printed;
    print_summary();
    if (!saved || written_ > 0 || !applied_.empty() || !owned_.empty()) return saved;
    return fail(Errc::not_found, "no ScaledObject was written{}",
                matches_.empty() && denied_.empty() ? ": the cluster has no groups" : "");
  }

  const InitOptions& options_;
  std::optional<InstalledScaler> scaler_;
  init::Inventory inventory_;
  std::optional<init::OutputDirectory> directory_;
  init::Request request_;
  init::AdoptionRules rules_;
  std::vector<std::string> warnings_;  // that concern every object
  InitCluster cluster_{options_, scaler_, warnings_};
  init::GroupMatches matches_;
  std::map<std::string, Error> denied_;

  // About the ScaledObjects that have Gantry's triggers.
  std::multimap<init::ObjectId, const init::KubeAutoscaler*> applied_;  // the selected ones, by their target
  std::set<init::ObjectId> owned_;  // the targets of the selected ones that are not printed
  std::set<std::string> counted_;   // this cluster's groups that have a trigger in any of them

  std::map<init::ObjectId, init::Adoption> adoptions_;
  std::set<init::ObjectId> kept_files_;  // of the directory, which were edited or cannot be read
  std::optional<Result<std::string>> values_;
  std::string stream_;

  InitSummary summary_{options_, inventory_, scaler_.has_value()};
  std::vector<std::string> unchanged_;
  std::int64_t written_ = 0;
  bool has_new_objects_ = false;
};

}  // namespace

Result<void> run_init_all(const InitOptions& options) {
  auto scaler = InstalledScaler::find();
  if (!scaler) return std::unexpected(scaler.error());
  auto inventory = read_workloads(options);
  if (!inventory) return std::unexpected(inventory.error());
  std::optional<init::OutputDirectory> directory;
  if (!options.output_directory.empty()) {
    auto opened = init::OutputDirectory::open(options.output_directory);
    if (!opened) return std::unexpected(in_context("--output-dir", opened.error()));
    directory = std::move(*opened);
  }
  return InitAllRun(options, std::move(*scaler), std::move(*inventory), std::move(directory)).run();
}

}  // namespace gantry::cli
