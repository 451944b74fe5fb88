#include "cli/init_all.h"

#include <fnmatch.h>

#include "base/escape.h"
#include "base/list_text.h"
#include "base/words.h"
#include "cli/init_cluster.h"
#include "cli/init_steps.h"
#include "cli/output.h"
#include "init/discovery/output_directory.h"
#include "init/yaml_files.h"

namespace gantry::cli {
namespace {

constexpr std::string_view kGitOpsNote =
    "Remove spec.replicas from the workload in Git or in its chart, or each sync undoes the scaling.";

class InitAllRun {
 public:
  InitAllRun(const InitOptions& options, std::optional<InstalledScaler> scaler, init::Inventory inventory,
             std::optional<init::OutputDirectory> directory)
      : options_(options),
        scaler_(std::move(scaler)),
        inventory_(std::move(inventory)),
        directory_(std::move(directory)) {}

  Result<void> run() {
    if (std::ranges::none_of(inventory_.workloads, [this](const auto& one) { return is_selected(one.first); }))
      return fail(Errc::invalid_argument, "--workloads has no workload that --namespace and --name select");
    init::Request request = options_.request;
    const auto access = cluster_.connect(workload_namespaces(options_, inventory_));
    if (!access) return std::unexpected(access.error());
    request.access = *access;
    const auto members = cluster_.live().read_members();
    if (!members) return std::unexpected(cluster_.with_remedy(in_context("listing the groups", members.error())));
    matches_ = init::match_groups(inventory_, *members, options_.kafka.selected());
    for (const init::ObjectId& id : matched_workloads()) plan(id, request);
    inspect();
    cluster_.warn_of_unreachable();
    if (scaler_ && request.authentication.empty()) cluster_.warn(scaler_->need_of_certificates());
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

  void list_group(const std::string& group, const std::string& reason, const init::ObjectId* id) {
    left_out_.push_back(fmt::format("Group {} is left out: {}", group, reason));
    left_out_.push_back("  Next: " + next_command(options_, init::arguments_for_group(inventory_, group, id)));
  }

  void list_workload(const init::ObjectId& id, const init::Refusal& refusal) {
    std::vector<std::string> groups;
    for (const auto& [group, match] : matches_) {
      if (match.doubt.empty() && match.workloads.contains(id)) groups.push_back(group);
    }
    left_out_.push_back(fmt::format("{} with group{} {} is left out: {}", init::to_string(id),
                                    groups.size() > 1 ? "s" : "", fmt::join(groups, ", "), refusal.reason));
    left_out_.push_back("  Next: " + next_command(options_, refusal.next_arguments, refusal.next_input));
  }

  // The command for a single workload prints its object, and takes all options.
  void list_workload(const init::ObjectId& id, const Error& error) {
    const auto match = std::ranges::find_if(
        matches_, [&](const auto& one) { return one.second.doubt.empty() && one.second.workloads.contains(id); });
    list_workload(id, init::Refusal{error.message, init::arguments_for_group(inventory_, match->first, &id)});
  }

  // Lists the other groups.
  std::set<init::ObjectId> matched_workloads() {
    std::set<init::ObjectId> matched;
    std::vector<std::string> idle;
    for (const auto& [group, match] : matches_) {
      const bool is_elsewhere =
          !match.workloads.empty() &&
          std::ranges::none_of(match.workloads, [this](const init::ObjectId& id) { return is_selected(id); });
      if (std::ranges::count(options_.excluded_groups, group) > 0) continue;
      if (match.doubt.empty() && is_elsewhere) {
        ++unselected_groups_;
      } else if (match.doubt.empty()) {
        matched.insert(*match.workloads.begin());
      } else if (match.doubt == init::kNoMembers) {
        idle.push_back(group);
      } else {
        list_group(group, match.doubt, match.is_owned ? &*match.workloads.begin() : nullptr);
      }
    }
    if (idle.empty()) return matched;
    left_out_.push_back(
        fmt::format("Left out, because {} (the consumers are stopped, {}): {}", init::kNoMembers,
                    options_.kafka.selected() ? "or use the protocol of KIP-1071" : "or behind Apache's proxy",
                    fmt::join(idle, ", ")));
    left_out_.push_back("  Next: " + next_command(options_, init::arguments_for_group(inventory_, "GROUP", nullptr)));
    return matched;
  }

  void plan(const init::ObjectId& id, const init::Request& request) {
    if (const auto allowed = cluster_.check_credentials(id.namespace_name); !allowed)
      return list_workload(id, allowed.error());
    auto earlier = directory_ ? directory_->read(id) : std::nullopt;
    if (!earlier) return list_workload(id, earlier.error());
    const init::AdoptionRules rules = adoption_rules(options_, request.access, cluster_.live().broker_addresses());
    auto adoption = init::plan_adoption(inventory_, id, matches_, request, rules, std::move(*earlier));
    if (!adoption) return list_workload(id, adoption.error());
    if (adoption->groups.empty()) {
      complete_.push_back(init::to_string(id));
    } else {
      adoptions_.emplace(id, std::move(*adoption));
    }
  }

  void leave_out(const init::ObjectId& id, const std::string& group, const Error& error) {
    init::leave_out(group, error, adoptions_.at(id).workload);
    list_group(group, error.message, &id);
  }

  void inspect() {
    std::vector<init::GroupQuery> queries;
    for (const auto& [id, adoption] : adoptions_) std::ranges::copy(adoption.groups, std::back_inserter(queries));
    if (queries.empty()) return;
    std::vector<Result<init::GroupFacts>> inspected = cluster_.live().inspect(queries);
    auto next = inspected.begin();
    for (auto& [id, adoption] : adoptions_) {
      for (const init::GroupQuery& query : adoption.groups) {
        Result<init::GroupFacts>& facts = *next++;
        if (facts) init::add_match(matches_.at(query.group), *facts);
        const auto valid = facts ? cluster_.check_group(adoption.request, *facts) : std::unexpected(facts.error());
        if (valid) {
          adoption.workload.groups.push_back({std::move(*facts)});
        } else {
          leave_out(id, query.group, valid.error());
        }
      }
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
          leave_out(id, group.facts.group, watched.error());
        }
      }
    }
  }

  Result<void> write_one(const init::ObjectId& id, const init::Adoption& adoption) {
    const init::Request& request = adoption.request;
    const init::Workload& workload = adoption.workload;
    auto proposal = init::propose_workload(request, workload);
    if (!proposal) return std::unexpected(proposal.error());
    proposal->shrinks_quickly |= options_.quick_scale_in;
    if (!options_.values_file.empty() && !values_)
      values_ = values_text(options_, request, workload, *proposal, warnings_);
    std::vector<std::string> notes = watch_notes(options_, workload);
    notes.emplace_back(kGitOpsNote);
    for (const std::string& warning : proposal->warnings) notes.push_back(std::string(init::kWarningMark) + warning);
    const std::string manifest = init::manifest_yaml(request, workload, *proposal, notes);
    if (auto saved = directory_ ? directory_->write(id, manifest) : Result<void>(); !saved) return saved;
    if (!directory_) stream_ += "---\n" + manifest;
    std::vector<std::string> groups;
    groups.reserve(workload.groups.size());
    for (const init::WatchedGroup& group : workload.groups) groups.push_back(group.facts.group);
    written_.push_back(fmt::format("{}: {} to {} replicas for {}{}", init::to_string(id), proposal->min_replicas.value,
                                   proposal->max_replicas.value, list_text(groups),
                                   proposal->warnings.empty() ? "" : "; see the warnings above its object"));
    return {};
  }

  std::vector<std::string> summary() const {
    std::vector<std::string> lines = written_;
    std::ranges::copy(left_out_, std::back_inserter(lines));
    if (!complete_.empty())
      lines.push_back(fmt::format("Unchanged, because each group has a trigger: {}", fmt::join(complete_, ", ")));
    if (unselected_groups_ > 0)
      lines.push_back(fmt::format("Not selected: the workloads of {}", plural(unselected_groups_, "group")));
    for (const std::string& warning : warnings_) lines.push_back(std::string(init::kWarningMark) + warning);
    if (!written_.empty()) {
      lines.push_back(fmt::format("Wrote {}{}. {}", plural(std::ssize(written_), "ScaledObject"),
                                  directory_ ? " to " + options_.output_directory : "", kGitOpsNote));
    }
    return lines;
  }

  Result<void> write_all() {
    Result<void> saved;
    for (const auto& [id, adoption] : adoptions_) {
      const Result<void> done = adoption.workload.groups.empty() ? Result<void>() : write_one(id, adoption);
      if (!done) list_workload(id, done.error());
      if (!done && done.error().code == Errc::unavailable) saved = done;
    }
    if (const auto listed = directory_ && !written_.empty() ? directory_->write_kustomization() : Result<void>();
        !listed) {
      if (listed.error().code != Errc::already_exists) saved = listed;
      cluster_.warn(listed.error().message + "; add any new files to it");
    }
    if (values_ && saved) saved = *values_ ? write_values(options_, **values_) : std::unexpected(values_->error());
    std::string comments;
    for (const std::string& line : summary()) {
      // On a terminal the stream's comments show them.
      if (stream_.empty() || isatty(STDOUT_FILENO) == 0) print_error(escape_line(line));
      comments += fmt::format("# {}\n", escape_line(line));
    }
    if (auto printed = stream_.empty() ? Result<void>() : print_manifests(comments + stream_); !printed) return printed;
    if (!saved || !written_.empty() || !complete_.empty()) return saved;
    return fail(Errc::not_found, "no ScaledObject was written{}",
                matches_.empty() ? ": the cluster has no groups" : "");
  }

  const InitOptions& options_;
  std::optional<InstalledScaler> scaler_;
  init::Inventory inventory_;
  std::optional<init::OutputDirectory> directory_;
  std::vector<std::string> warnings_;  // that concern every object
  InitCluster cluster_{options_, scaler_, warnings_};
  init::GroupMatches matches_;
  std::map<init::ObjectId, init::Adoption> adoptions_;
  std::optional<Result<std::string>> values_;
  std::string stream_;

  // For the summary.
  std::vector<std::string> written_;
  std::vector<std::string> left_out_;
  std::vector<std::string> complete_;
  std::int64_t unselected_groups_ = 0;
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
