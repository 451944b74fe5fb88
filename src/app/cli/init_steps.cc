#include "cli/init_steps.h"

#include <filesystem>
#include <fstream>
#include <iostream>

#include "base/duration.h"
#include "base/escape.h"
#include "base/list_text.h"
#include "base/shell_word.h"
#include "base/words.h"
#include "cli/output.h"
#include "init/cluster_watch.h"
#include "init/values_merge.h"
#include "init/yaml_files.h"
#include "net/text_file.h"

namespace gantry::cli {
namespace {

std::string watch_text(const InitOptions& options) {
  return duration_text(std::chrono::duration<double>(options.watch).count());
}

}  // namespace

Result<init::Inventory> read_workloads(const InitOptions& options) {
  const std::string& name = options.workloads_file;
  std::ifstream file;
  if (name != "-") file.open(name, std::ios::binary);
  if (name != "-" && !file) {
    return fail(Errc::invalid_argument, "--workloads: {}: cannot be opened: {}", name,
                std::generic_category().message(errno));
  }
  auto inventory = init::read_inventory(name == "-" ? std::cin : file);
  if (inventory) return inventory;
  const bool lacks_input = name == "-" && inventory.error().message == "is empty";
  return fail(Errc::invalid_argument, "--workloads: {}: {}{}", name == "-" ? "standard input" : name,
              inventory.error().message, lacks_input ? "; kubectl exec passes it on only with -i" : "");
}

std::vector<std::string> workload_namespaces(const InitOptions& options, const init::Inventory& inventory) {
  if (!options.request.namespace_.empty()) return {options.request.namespace_};
  std::set<std::string> names;
  for (const auto& [id, workload] : inventory.workloads) names.insert(id.namespace_name);
  return {names.begin(), names.end()};
}

init::AdoptionRules adoption_rules(const InitOptions& options, const init::ClusterAccess& access,
                                   const std::set<std::string>& broker_addresses) {
  const bool is_kafka = options.kafka.selected();
  const std::string& used = is_kafka ? options.kafka.bootstrap_servers : options.connection.name_servers;
  return {.cluster = {is_kafka, fmt::format("{},{},{}", access.addresses, used, fmt::join(broker_addresses, ","))},
          .takes_over = options.take_over,
          .is_one_of_many = options.all,
          .named_groups = {options.groups.begin(), options.groups.end()},
          .excluded_groups = {options.excluded_groups.begin(), options.excluded_groups.end()}};
}

std::string next_command(const InitOptions& options, const std::string& arguments, const std::string& input) {
  std::string command = input.empty() ? "gantry init" : input + " | gantry init";
  const auto add = [&command](std::string_view flag, const std::string& value) {
    if (!value.empty()) command += fmt::format(" {} {}", flag, as_shell_word(value));
  };
  add("--namesrv", options.kafka.selected() ? "" : options.connection.name_servers);
  add("--bootstrap-server", options.kafka.bootstrap_servers);
  add("--command-config", options.kafka.command_config);
  add("--in-cluster-address", options.in_cluster_address);
  add("--credentials", options.credentials);
  add("--tls-ca", options.connection.ca_file);
  if (options.connection.tls) command += " --tls";
  return command + " " + arguments;
}

std::vector<Result<void>> watch_groups(
    const InitOptions& options, init::LiveCluster& cluster,
    const std::vector<std::pair<const init::Request*, init::WatchedGroup*>>& groups) {
  if (options.watch.count() == 0 || groups.empty()) return std::vector<Result<void>>(groups.size());
  std::vector<init::GroupWatch> watches;
  watches.reserve(groups.size());
  std::set<std::string> names;
  for (const auto& [given, group] : groups) {
    const init::Request request = group->is_named ? *given : init::request_for_found_groups(*given);
    watches.emplace_back(group->facts, init::consumers_per_replica(request, group->facts), request.replicas);
    names.insert(group->facts.group);
  }
  print_error(escape_line(
      fmt::format("watching group{} {} for {}", names.size() > 1 ? "s" : "", list_text(names), watch_text(options))));
  std::vector<Result<void>> results = init::watch_groups(cluster, watches, options.watch);
  for (std::size_t i = 0; i < watches.size(); ++i) {
    groups[i].second->facts = watches[i].facts();
    groups[i].second->measured = watches[i].measurements();
  }
  return results;
}

std::vector<std::string> watch_notes(const InitOptions& options, const init::Workload& workload) {
  std::vector<std::string> notes;
  for (const auto& [facts, measured, is_named] : workload.groups) {
    std::string name = workload.groups.size() > 1 || options.all ? " " + facts.group : "";
    if (!is_named) name += ", which the same processes run,";
    std::string text = fmt::format("Watched{} for {}: {}", name, watch_text(options),
                                   facts.consumers ? plural(*facts.consumers, "consumer") : "consumers unknown");
    text += measured.arrival_rate ? fmt::format(", {:.1f} messages a second", *measured.arrival_rate)
                                  : ", arrival rate unknown";
    text += measured.commit_interval_s ? fmt::format(", a commit every {} s", *measured.commit_interval_s)
                                       : ", commit interval unknown";
    notes.push_back(std::move(text));
  }
  return notes;
}

Result<std::string> values_text(const InitOptions& options, const init::Request& request,
                                const init::Workload& workload, const init::WorkloadProposal& proposal,
                                std::vector<std::string>& warnings) {
  const std::string& path = options.values_file;
  std::error_code missing;
  const auto existing = std::filesystem::is_regular_file(path, missing) ? net::read_text_file(path) : std::string();
  if (!existing) return std::unexpected(in_context("--values", existing.error()));
  const std::string& credentials = request.access.credentials;
  if (options.credentials.empty() && !credentials.empty() && existing->contains("gantry-" + credentials)) {
    std::string warning =
        fmt::format("{} has the credentials {} already; if this cluster needs other keys, pass --credentials NAME",
                    path, credentials);
    if (std::ranges::count(warnings, warning) == 0) warnings.push_back(std::move(warning));
  }
  const std::string added = init::chart_values_yaml(request, workload, proposal, *existing);
  auto merged = init::merge_values(*existing, added, path);
  if (!merged) return std::unexpected(in_context("--values", merged.error()));
  return merged;
}

Result<void> write_values(const InitOptions& options, const std::string& text) {
  std::ofstream file(options.values_file);
  file << text;
  file.close();
  if (file) return {};
  return fail(Errc::unavailable, "cannot write {}: {}", options.values_file, std::generic_category().message(errno));
}

Result<void> print_manifests(const std::string& text) {
  print(text);
  if (std::ferror(stdout) != 0) return fail(Errc::unavailable, "cannot write the manifest to standard output");
  return {};
}

}  // namespace gantry::cli
