#include "cli/init_run.h"

#include <filesystem>
#include <fstream>
#include <thread>

#include "base/escape.h"
#include "base/list_text.h"
#include "base/words.h"
#include "cli/init_cluster.h"
#include "cli/output.h"
#include "cli/sources.h"
#include "cli/values.h"
#include "init/cluster_hpas.h"
#include "init/saving.h"
#include "init/values_merge.h"
#include "init/yaml_files.h"
#include "net/text_file.h"
#include "policy_file/policies.h"
#include "simulator/report.h"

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
  ~InitRun() { cluster_.close(); }
  InitRun(const InitRun&) = delete;
  InitRun& operator=(const InitRun&) = delete;

  Result<void> run() {
    if (auto read = options_.hpa_file.empty() ? find_hpa() : read_hpa(); !read) return read;
    find_replicas();
    auto access = cluster_.connect(object_namespace());
    if (!access) return std::unexpected(access.error());
    request_.access = std::move(*access);
    if (workload_.scaled_object && workload_.scaled_object->needs_credentials && request_.access.credentials.empty())
      request_.access.credentials = "kafka";
    if (auto inspected = inspect_named_groups(); !inspected) return inspected;
    add_found_groups();
    // A first proposal shows the user's mistakes before the watch.
    const auto first = checked_proposal();
    if (!first) return std::unexpected(first.error());
    if (const auto values = values_text(*first); !values) return std::unexpected(values.error());
    if (auto read = read_load(workload_.groups.front().facts); !read) return read;
    cluster_.warn_of_unreachable(workload_.groups.front().facts.broker_addresses);
    if (scaler_ && !request_.hpa && request_.authentication.empty()) warn(scaler_->need_of_certificates());
    if (auto watched = watch_groups(); !watched) return watched;
    return print_files();
  }

 private:
  std::string object_namespace() const { return request_.namespace_.empty() ? "default" : request_.namespace_; }

  void warn(std::string text) {
    if (!text.empty() && std::ranges::count(warnings_, text) == 0) warnings_.push_back(std::move(text));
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

  Result<void> inspect_named_groups() {
    for (const std::string& name : options_.groups) {
      init::LiveGroup& group = *groups_.emplace_back(cluster_.open(name));
      auto facts = group.inspect(topics_of(name));
      if (!facts)
        return std::unexpected(
            cluster_.with_remedy(in_context("group " + name, facts.error()), group.broker_addresses()));
      workload_.groups.push_back({std::move(*facts)});
    }
    return {};
  }

  void add_found_groups() {
    for (const std::string& group : options_.excluded_groups) workload_.left_out[group] = "from --exclude-group";
    const auto processes = groups_.front()->read_all_processes();
    if (!processes) {
      workload_.unchecked = processes.error().message;
      return;
    }
    for (const init::Sibling& sibling : find_siblings(*processes, {options_.groups.begin(), options_.groups.end()})) {
      if (workload_.left_out.contains(sibling.group)) continue;
      if (!sibling.doubt.empty()) {
        workload_.left_out[sibling.group] = sibling.doubt + "; if this workload runs it, add it with -g";
      } else if (const auto added = add_found_group(sibling.group); !added) {
        workload_.left_out[sibling.group] = added.error().message;
      }
    }
  }

  Result<void> add_found_group(const std::string& name) {
    if (groups_.size() >= kGroupsMax) return fail(Errc::resource_exhausted, "only {} groups are added", kGroupsMax);
    auto facts = left_out_.emplace_back(cluster_.open(name))->inspect({});
    const auto proposal =
        facts ? propose(init::request_for_found_groups(request_), *facts, {}) : std::unexpected(facts.error());
    if (auto valid = proposal ? check_triggers(*proposal) : std::unexpected(proposal.error()); !valid) return valid;
    groups_.push_back(std::move(left_out_.back()));
    workload_.groups.push_back({.facts = std::move(*facts), .is_named = false});
    return {};
  }

  // Validates the options as the scaler will.
  Result<void> check_triggers(const init::Proposal& proposal) {
    triggers::TriggerDefinition definition = init::trigger_definition(proposal.trigger);
    definition.object_namespace = request_.namespace_;
    const auto info = sources_.describe(definition);
    if (!info)
      return fail(Errc::invalid_argument, "no trigger can describe this group: {}", triggers::to_string(info.error()));
    if (scaler_ && !request_.hpa) warn(scaler_->refusal_of(*info));
    return {};
  }

  Result<init::WorkloadProposal> checked_proposal() {
    auto proposal = init::propose_workload(request_, workload_);
    if (!proposal) return proposal;
    proposal->shrinks_quickly = options_.quick_scale_in;
    if (options_.quick_scale_in && workload_.hpa && workload_.hpa->behavior)
      warn("--quick-scale-in is not applied, because the HPA has a behavior of its own; remove that first");
    for (const init::Proposal& group : proposal->groups) {
      if (const auto valid = check_triggers(group); !valid) return std::unexpected(valid.error());
    }
    return proposal;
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

  Result<void> watch_groups() {
    using Clock = std::chrono::steady_clock;
    constexpr std::chrono::milliseconds kReadingInterval{500};
    if (options_.watch.count() == 0) return {};
    std::vector<init::GroupWatch> watches;
    std::set<std::string> names;
    for (const init::WatchedGroup& group : workload_.groups) {
      const init::Request request = group.is_named ? request_ : init::request_for_found_groups(request_);
      watches.emplace_back(group.facts, init::consumers_per_replica(request, group.facts), request.replicas);
      names.insert(group.facts.group);
    }
    print_error(escape_line(
        fmt::format("watching group{} {} for {}", names.size() > 1 ? "s" : "", list_text(names), watch_text())));
    const auto start = Clock::now(), end = start + options_.watch;
    for (auto round = start;; round = Clock::now()) {
      for (std::size_t i = 0; i < watches.size(); ++i) {
        const auto at = std::chrono::round<std::chrono::milliseconds>(Clock::now() - start);
        if (const auto added = watches[i].add(groups_[i]->read(), at); !added)
          return std::unexpected(in_context("group " + watches[i].facts().group, added.error()));
      }
      if (Clock::now() >= end) break;
      std::this_thread::sleep_until(std::min<Clock::time_point>(round + kReadingInterval, end));
    }
    for (std::size_t i = 0; i < watches.size(); ++i)
      workload_.groups[i] = {watches[i].facts(), watches[i].measurements(), workload_.groups[i].is_named};
    return {};
  }

  std::string watch_text() const {
    return simulator::duration_text(std::chrono::duration<double>(options_.watch).count());
  }

  std::string watch_summary(const init::WatchedGroup& group) const {
    const auto& [facts, measured, is_named] = group;
    std::string name = workload_.groups.size() > 1 ? " " + facts.group : "";
    if (!is_named) name += ", which the same processes run,";
    std::string text = fmt::format("Watched{} for {}: {}", name, watch_text(),
                                   facts.consumers ? plural(*facts.consumers, "consumer") : "consumers unknown");
    text += measured.arrival_rate ? fmt::format(", {:.1f} messages a second", *measured.arrival_rate)
                                  : ", arrival rate unknown";
    text += measured.commit_interval_s ? fmt::format(", a commit every {} s", *measured.commit_interval_s)
                                       : ", commit interval unknown";
    return text;
  }

  // The simulator models one group. Its policy is read from the text, so it is exactly what is printed.
  Result<void> add_saving(init::WorkloadProposal proposal, std::vector<std::string>& notes) const {
    const init::WatchedGroup& group = workload_.groups.front();
    if (proposal.groups.size() > 1) notes.push_back("The simulation covers only group " + group.facts.group);
    proposal.groups.resize(1);
    const auto policies = policy_file::read_policies(init::manifest_yaml(request_, workload_, proposal, {}),
                                                     "the manifest", sources_, {});
    if (!policies) return std::unexpected(policies.error());
    std::ranges::copy(load_notes_, std::back_inserter(notes));
    std::ranges::move(init::describe_saving(policies->policies.front().policy, *load_, group.facts, group.measured,
                                            proposal.groups.front()),
                      std::back_inserter(notes));
    return {};
  }

  Result<std::string> values_text(const init::WorkloadProposal& proposal) {
    const std::string& path = options_.values_file;
    std::error_code missing;
    const auto existing = std::filesystem::is_regular_file(path, missing) ? net::read_text_file(path) : std::string();
    if (!existing) return std::unexpected(in_context("--values", existing.error()));
    const std::string& credentials = request_.access.credentials;
    if (options_.credentials.empty() && !credentials.empty() && existing->contains("gantry-" + credentials)) {
      warn(fmt::format("{} has the credentials {} already; if this cluster needs other keys, pass --credentials NAME",
                       path, credentials));
    }
    const std::string added = init::chart_values_yaml(request_, workload_, proposal, *existing);
    auto merged = init::merge_values(*existing, added, path);
    if (!merged) return std::unexpected(in_context("--values", merged.error()));
    return merged;
  }

  Result<void> write_values(const init::WorkloadProposal& proposal) {
    const auto text = values_text(proposal);
    if (!text) return std::unexpected(text.error());
    std::ofstream file(options_.values_file);
    file << *text;
    file.close();
    if (file) return {};
    return fail(Errc::unavailable, "cannot write {}: {}", options_.values_file, std::generic_category().message(errno));
  }

  Result<void> print_files() {
    const auto proposal = checked_proposal();
    if (!proposal) return std::unexpected(proposal.error());
    std::vector<std::string> notes;
    notes.reserve(workload_.groups.size());
    for (const init::WatchedGroup& group : workload_.groups) notes.push_back(watch_summary(group));
    if (!request_.replicas && !workload_.replicas && workload_.groups.front().facts.consumers > 1)
      notes.emplace_back("ASSUMED: all consumers belong to this workload; pass --replicas to check that");
    if (auto added = load_ ? add_saving(*proposal, notes) : Result<void>(); !added) return added;
    if (auto written = options_.values_file.empty() ? Result<void>() : write_values(*proposal); !written)
      return written;
    std::ranges::copy(proposal->warnings, std::back_inserter(warnings_));
    for (const std::string& warning : warnings_) notes.push_back("WARNING: " + warning);
    // On a terminal the manifest's comments show them.
    if (isatty(STDOUT_FILENO) == 0) {
      for (const std::string& note : notes) print_error(escape_line(note));
    }
    print(init::manifest_yaml(request_, workload_, *proposal, notes));
    if (std::ferror(stdout) != 0) return fail(Errc::unavailable, "cannot write the manifest to standard output");
    return {};
  }

  const InitOptions& options_;
  init::Request request_;
  triggers::SourceTable sources_ = trigger_sources({});
  std::optional<InstalledScaler> scaler_;
  std::vector<std::string> warnings_;
  InitCluster cluster_{options_, scaler_, warnings_};
  init::Workload workload_;
  std::vector<std::unique_ptr<init::LiveGroup>> groups_;    // as in workload_
  std::vector<std::unique_ptr<init::LiveGroup>> left_out_;  // their requests can still be in flight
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
