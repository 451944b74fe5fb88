#include "cli/init_run.h"

#include "base/escape.h"
#include "cli/init_cluster.h"
#include "cli/init_steps.h"
#include "cli/init_summary.h"
#include "cli/output.h"
#include "cli/values.h"
#include "init/cluster_hpas.h"
#include "init/discovery/object_update.h"
#include "init/saving.h"
#include "init/yaml_files.h"
#include "policy_file/policies.h"

namespace gantry::cli {
namespace {

constexpr std::size_t kGroupsMax = 32;

class InitRun {
 public:
  InitRun(const InitOptions& options, std::optional<InstalledScaler> scaler,
          std::optional<init::ExistingScaledObject> replaced)
      : options_(options), request_(options.request), scaler_(std::move(scaler)) {
    workload_.scaled_object = std::move(replaced);
    request_.names_topics = !options.topics.empty();
  }

  Result<void> run() {
    if (auto inspected = options_.workloads_file.empty() ? inspect() : inspect_with_inventory(); !inspected)
      return inspected;
    // A first proposal shows the user's mistakes before the watch.
    const auto first = checked_proposal();
    if (!first) return std::unexpected(first.error());
    if (const auto values = values_text(options_, request_, workload_, *first, warnings_); !values)
      return std::unexpected(values.error());
    if (auto read = read_load(workload_.groups.front().facts); !read) return read;
    cluster_.warn_of_unreachable();
    if (scaler_ && !request_.hpa && request_.authentication.empty()) warn(scaler_->need_of_certificates());
    if (auto watched = watch(); !watched) return watched;
    return print_files();
  }

 private:
  void warn(std::string text) { cluster_.warn(std::move(text)); }

  Result<void> connect(const std::vector<std::string>& object_namespaces) {
    auto access = cluster_.connect(object_namespaces);
    if (!access) return std::unexpected(access.error());
    request_.access = std::move(*access);
    return {};
  }

  Result<void> inspect() {
    if (auto read = options_.hpa_file.empty() ? find_hpa() : read_hpa(); !read) return read;
    find_applied();
    find_replicas();
    if (auto connected = connect({request_.namespace_.empty() ? "default" : request_.namespace_}); !connected)
      return connected;
    if (workload_.scaled_object && workload_.scaled_object->needs_credentials && request_.access.credentials.empty())
      request_.access.credentials = "kafka";
    if (auto inspected = inspect_named_groups(); !inspected) return inspected;
    add_siblings();
    rules_ = adoption_rules(options_, request_.access, cluster_.live().broker_addresses());
    return {};
  }

  Result<void> inspect_with_inventory() {
    const auto inventory = read_workloads(options_);
    if (!inventory) return std::unexpected(inventory.error());
    if (auto connected = connect(workload_namespaces(options_, *inventory)); !connected) return connected;
    const auto members = cluster_.live().read_members();
    if (!members && request_.name.empty())
      return std::unexpected(cluster_.with_remedy(in_context("listing the groups", members.error())));
    if (members) matches_ = init::match_groups(*inventory, members->members, options_.kafka.selected());
    const auto id = init::find_workload(*inventory, matches_, request_, options_.groups.front());
    if (!id) return std::unexpected(id.error());
    if (auto allowed = cluster_.check_credentials(id->namespace_name); !allowed) return allowed;
    rules_ = adoption_rules(options_, request_.access, cluster_.live().broker_addresses());
    auto adoption = init::plan_adoption(*inventory, *id, matches_, request_, rules_, std::nullopt);
    if (!adoption) {
      const init::Refusal& refusal = adoption.error();
      return fail(Errc::invalid_argument, "{}: {}{}", init::to_string(*id), refusal.reason,
                  refusal.next.input.empty()
                      ? ""
                      : "; run " + next_command(options_, *inventory, scaler_.has_value(), refusal.next));
    }
    request_ = std::move(adoption->request);
    workload_ = std::move(adoption->workload);
    if (!members) workload_.unchecked = members.error().message;
    if (auto inspected = inspect_named_groups(); !inspected) return inspected;
    for (const std::string& group : options_.groups) {
      const auto match = matches_.find(group);
      if (match != matches_.end() && match->second.doubt.empty() && !match->second.workloads.contains(*id))
        warn(fmt::format("group {} seems to run in {}", group, init::to_string(*match->second.workloads.begin())));
    }
    std::erase_if(adoption->groups,
                  [&](const init::GroupQuery& one) { return rules_.named_groups.contains(one.group); });
    add_found_groups(adoption->groups);
    return {};
  }

  Result<void> read_hpa() {
    const auto text = read_file_or_input(options_.hpa_file);
    auto hpa = text ? init::read_existing_hpa(*text, options_.hpa_file) : std::unexpected(text.error());
    if (!hpa) return std::unexpected(in_context("--from-hpa", hpa.error()));
    const kube::ScaleTargetRef& target = hpa->target;
    if (request_.namespace_.empty()) request_.namespace_ = hpa->namespace_name;
    if (request_.name.empty()) {
      request_.name = target.name;
      request_.kind = target.kind;
      if (target.api_version.contains('.')) request_.api_version = target.api_version;
    }
    if (request_.name != target.name || request_.kind != target.kind ||
        (!hpa->namespace_name.empty() && request_.namespace_ != hpa->namespace_name)) {
      return fail(Errc::invalid_argument, "--from-hpa: the HPA {} scales another workload: {} {}{}", hpa->name,
                  target.kind, target.name, hpa->namespace_name.empty() ? "" : " in " + hpa->namespace_name);
    }
    workload_.hpa = std::move(*hpa);
    return {};
  }

  // Two autoscalers of one workload would undo each other's decisions.
  Result<void> find_hpa() {
    if (!scaler_ || workload_.scaled_object) return {};
    auto hpas = init::find_cluster_hpas(request_);
    if (!hpas) {
      warn("if the workload has an HPA, pass it to --from-hpa; it could not be looked up: " + hpas.error().message);
      if (hpas.error().code == Errc::timeout || hpas.error().code == Errc::unavailable)
        warn(InstalledScaler::closed_api_port());
    } else if (request_.namespace_.empty()) {
      for (const init::ExistingHpa& hpa : *hpas) {
        warn(fmt::format("the HPA {} scales a workload of this name; to take it over, pass --namespace {}", hpa.name,
                         hpa.namespace_name));
      }
    } else if (hpas->size() > 1) {
      return fail(Errc::invalid_argument, "the HPAs {} and {} both scale {}; delete one of them", (*hpas)[0].name,
                  (*hpas)[1].name, request_.name);
    } else if (!hpas->empty()) {
      workload_.hpa = std::move(hpas->front());
    }
    return {};
  }

  // Applying a new object would undo the user's edits of the existing one.
  void find_applied() {
    if (!scaler_ || workload_.scaled_object || !options_.hpa_file.empty() || request_.hpa ||
        request_.namespace_.empty())
      return;
    const auto found = init::find_cluster_object(request_);
    if (!found && found.error().code != Errc::not_found)
      warn("if the workload has a ScaledObject, pass --workloads to keep its values: " + found.error().message);
    if (!found || !*found) return;
    workload_.hpa.reset();  // It is KEDA's.
    init::start_from(**found, workload_);
  }

  void find_replicas() {
    if (!scaler_ || request_.namespace_.empty()) return;
    const auto replicas = init::find_cluster_replicas(request_);
    if (replicas) {
      workload_.replicas = *replicas;
    } else if (replicas.error().code == Errc::not_found) {
      warn(fmt::format("the {} {} was not found in the namespace {}; check its name: {}", request_.kind, request_.name,
                       request_.namespace_, replicas.error().message));
    } else if (!request_.replicas) {
      warn(
          "the workload's replicas could not be read, so a group that it shares would go unnoticed; pass --replicas: " +
          replicas.error().message);
    }
  }

  // Empty: all that the group consumes.
  init::Topics topics_of(const std::string& group) const {
    const auto& replaced = workload_.scaled_object;
    if (options_.topics.empty() && replaced && replaced->groups.contains(group))
      return replaced->groups.at(group).topics;
    return {options_.topics.begin(), options_.topics.end()};
  }

  std::vector<Result<init::GroupFacts>> inspect_groups(const std::vector<init::GroupQuery>& queries) {
    std::vector<Result<init::GroupFacts>> all = cluster_.live().inspect(queries);
    const init::ObjectId id{request_.namespace_, request_.name, request_.kind};
    for (Result<init::GroupFacts>& facts : all) {
      const auto match = facts ? matches_.find(facts->group) : matches_.end();
      if (match != matches_.end() && match->second.workloads.contains(id)) init::add_match(match->second, *facts);
    }
    return all;
  }

  Result<void> inspect_named_groups() {
    std::vector<init::GroupQuery> queries;
    queries.reserve(options_.groups.size());
    for (const std::string& name : options_.groups) queries.push_back({name, topics_of(name)});
    std::vector<Result<init::GroupFacts>> all = inspect_groups(queries);
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (const auto valid = all[i].and_then(&init::GroupFacts::check_shares_queues); !valid)
        return std::unexpected(cluster_.with_remedy(in_context("group " + queries[i].group, valid.error())));
      workload_.groups.push_back({std::move(*all[i])});
    }
    return {};
  }

  void add_siblings() {
    for (const std::string& group : options_.excluded_groups) workload_.left_out[group] = "from --exclude-group";
    const auto members = cluster_.live().read_members();
    if (!members) {
      workload_.unchecked = members.error().message;
      return;
    }
    if (!members->denied.empty()) workload_.unchecked = members->first_denial().message;
    std::vector<init::GroupQuery> found;
    const std::set<std::string> named(options_.groups.begin(), options_.groups.end());
    for (const init::Sibling& sibling : find_siblings(init::processes_of(members->members), named)) {
      if (workload_.left_out.contains(sibling.group)) continue;
      if (!sibling.doubt.empty()) {
        workload_.left_out[sibling.group] = sibling.doubt + "; if this workload runs it, add it with -g";
      } else if (named.size() + found.size() >= kGroupsMax) {
        workload_.left_out[sibling.group] = fmt::format("only {} groups are added", kGroupsMax);
      } else {
        found.push_back({sibling.group});
      }
    }
    add_found_groups(found);
  }

  void add_found_groups(const std::vector<init::GroupQuery>& queries) {
    if (queries.empty()) return;
    const init::Request request = init::request_for_found_groups(request_);
    std::vector<Result<init::GroupFacts>> all = inspect_groups(queries);
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (const auto valid = all[i] ? cluster_.check_group(request, *all[i]) : std::unexpected(all[i].error()); valid) {
        workload_.groups.push_back({.facts = std::move(*all[i]), .is_named = false});
      } else {
        init::leave_out(queries[i].group, valid.error(), all[i] && all[i]->broadcasts, workload_);
      }
    }
  }

  // For an existing object, only the groups and the warnings are set, and `updated_` gets its text.
  Result<init::WorkloadProposal> checked_proposal() {
    if (!workload_.applied.empty()) return checked_update();
    auto proposal = init::propose_workload(request_, workload_);
    if (!proposal) return proposal;
    for (const init::Proposal& group : proposal->groups) {
      if (const auto valid = cluster_.check_trigger(request_, group); !valid) return std::unexpected(valid.error());
    }
    return proposal;
  }

  Result<init::WorkloadProposal> checked_update() {
    auto update = init::update_object(request_, workload_, rules_, cluster_.sources());
    if (!update) return std::unexpected(update.error());
    for (const init::Proposal& group : update->groups) {
      if (const auto valid = cluster_.check_trigger(request_, group); !valid) return std::unexpected(valid.error());
    }
    init::WorkloadProposal proposal;
    proposal.groups = std::move(update->groups);
    proposal.warnings = std::move(update->warnings);
    updated_ = std::move(update->yaml);
    changes_ = std::move(update->changes);
    return proposal;
  }

  // The manifest with only the first group's trigger. Empty if an existing object has no delay target for it.
  std::string manifest_to_simulate(init::WorkloadProposal proposal) const {
    proposal.groups.resize(1);
    if (workload_.scaled_object && workload_.scaled_object->groups.empty()) proposal.kept_triggers.clear();
    if (workload_.applied.empty()) return init::manifest_yaml(request_, workload_, proposal, {});
    init::AppliedObject object = init::read_applied_object(updated_, "").value_or(init::AppliedObject());
    std::erase_if(object.trigger_nodes(), [&](const yaml::Node& node) {
      const kube::Trigger trigger = init::trigger_in(node);
      return !init::counts_group(trigger, rules_.cluster, workload_.groups.front().facts.group) ||
             !trigger.metadata.contains("targetDelaySeconds");
    });
    return object.trigger_nodes().empty() ? "" : object.yaml();
  }

  Result<void> read_load(const init::GroupFacts& facts) {
    const PrometheusOptions& prometheus = options_.prometheus;
    if (prometheus.url.empty()) return {};
    if (!prometheus.query.empty())
      return keep_load(prometheus.query, read_prometheus_load(prometheus, prometheus.query, {}));
    auto found = read_exporter_load(prometheus, facts.is_kafka, facts.input_topics());
    if (found) return keep_load(found->query, std::move(found->load));
    if (found.error().code != Errc::already_exists) return std::unexpected(found.error());
    warn("not simulated: " + found.error().message);
    return {};
  }

  Result<void> keep_load(const std::string& query, Result<PrometheusLoad> load) {
    if (!load) return std::unexpected(load.error());
    load_notes_.push_back("Query: " + query);
    for (const std::string& note : load->series.notes) load_notes_.push_back("  " + note);
    load_ = std::move(load->series);
    return {};
  }

  Result<void> watch() {
    std::vector<std::pair<const init::Request*, init::WatchedGroup*>> groups;
    groups.reserve(workload_.groups.size());
    for (init::WatchedGroup& group : workload_.groups) groups.emplace_back(&request_, &group);
    const std::vector<Result<void>> results = watch_groups(options_, cluster_.live(), groups);
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (!results[i])
        return std::unexpected(in_context("group " + workload_.groups[i].facts.group, results[i].error()));
    }
    return {};
  }

  // The simulator models one group. Its policy is read from the text, so it is exactly what is printed.
  Result<void> add_saving(const init::WorkloadProposal& proposal, std::vector<std::string>& notes) const {
    const init::WatchedGroup& group = workload_.groups.front();
    if (proposal.groups.size() > 1) notes.push_back("The simulation covers only group " + group.facts.group);
    const std::string manifest = manifest_to_simulate(proposal);
    if (manifest.empty()) {
      notes.emplace_back("Not simulated: the group's trigger has no delay target; set --target-delay");
      return {};
    }
    const auto policies = policy_file::read_policies(manifest, "the manifest", cluster_.sources(), {});
    if (!policies) return std::unexpected(policies.error());
    std::ranges::copy(load_notes_, std::back_inserter(notes));
    std::ranges::move(init::describe_saving(policies->policies.front().policy, *load_, group.facts, group.measured,
                                            proposal.groups.front()),
                      std::back_inserter(notes));
    return {};
  }

  Result<void> save_values(const init::WorkloadProposal& proposal) {
    const auto text = values_text(options_, request_, workload_, proposal, warnings_);
    if (!text) return std::unexpected(text.error());
    return write_values(options_, *text);
  }

  Result<void> print_files() {
    const auto proposal = checked_proposal();
    if (!proposal) return std::unexpected(proposal.error());
    std::vector<std::string> notes = watch_notes(options_, workload_);
    if (!request_.replicas && !workload_.replicas && workload_.groups.front().facts.consumers > 1)
      notes.emplace_back("ASSUMED: all consumers belong to this workload; pass --replicas to check that");
    if (!workload_.applied.empty())
      notes.push_back(changes_.empty() ? "The object is unchanged"
                                       : fmt::format("Updated for {}", fmt::join(changes_, ", ")));
    if (auto added = load_ ? add_saving(*proposal, notes) : Result<void>(); !added) return added;
    if (auto written = options_.values_file.empty() ? Result<void>() : save_values(*proposal); !written) return written;
    std::ranges::copy(proposal->warnings, std::back_inserter(warnings_));
    for (const std::string& warning : warnings_) notes.push_back(std::string(init::kWarningMark) + warning);
    // On a terminal the manifest's comments show them.
    if (isatty(STDOUT_FILENO) == 0) {
      for (const std::string& note : notes) print_error(escape_line(note));
    }
    return print_manifests(workload_.applied.empty() ? init::manifest_yaml(request_, workload_, *proposal, notes)
                                                     : init::updated_manifest_yaml(updated_, notes));
  }

  const InitOptions& options_;
  init::Request request_;
  std::optional<InstalledScaler> scaler_;
  std::vector<std::string> warnings_;
  InitCluster cluster_{options_, scaler_, warnings_};
  init::Workload workload_;
  init::GroupMatches matches_;  // with --workloads
  init::AdoptionRules rules_;
  std::string updated_;  // the existing object, with these changes
  std::vector<std::string> changes_;
  std::optional<timeseries::Series> load_;
  std::vector<std::string> load_notes_;
};

// Fills the options that the user has left out from the object's Kafka triggers.
Result<init::ExistingScaledObject> take_over_scaled_object(InitOptions& options) {
  const auto text = read_file_or_input(options.scaled_object_file);
  auto object =
      text ? init::read_existing_scaled_object(*text, options.scaled_object_file) : std::unexpected(text.error());
  if (!object) return object;
  init::Request& request = options.request;
  request.name = object->target.name;
  request.kind = object->target.kind;
  request.api_version = object->target.api_version;
  if (request.namespace_.empty()) request.namespace_ = object->namespace_name;
  options.connection.tls = options.connection.tls || object->tls;
  if (options.kafka.bootstrap_servers.empty() && options.kafka.command_config.empty()) {
    if (object->bootstrap_servers.empty())
      return fail(Errc::invalid_argument, "its servers come from the pod's environment; pass --bootstrap-server");
    options.kafka.bootstrap_servers = object->bootstrap_servers;
  }
  if (options.in_cluster_address.empty()) options.in_cluster_address = object->bootstrap_servers;
  if (object->groups.contains("") && options.groups.empty())
    return fail(Errc::invalid_argument, "its group comes from the pod's environment; pass --group");
  for (const auto& [name, group] : object->groups) {
    if (!name.empty() && std::ranges::count(options.groups, name) == 0) options.groups.push_back(name);
  }
  if (options.groups.size() > 1 && !options.topics.empty())
    return fail(Errc::invalid_argument, "it has several groups, and --topic applies to one");
  if (options.groups.size() == 1 && options.topics.empty())
    std::ranges::copy(object->groups.begin()->second.topics, std::back_inserter(options.topics));
  return object;
}

}  // namespace

Result<void> run_init(const InitOptions& options) {
  auto scaler = InstalledScaler::find();
  if (!scaler) return std::unexpected(scaler.error());
  if (options.scaled_object_file.empty()) return InitRun(options, std::move(*scaler), std::nullopt).run();
  InitOptions completed = options;
  auto replaced = take_over_scaled_object(completed);
  if (!replaced) return std::unexpected(in_context("--from-scaled-object", replaced.error()));
  return InitRun(completed, std::move(*scaler), std::move(*replaced)).run();
}

}  // namespace gantry::cli
