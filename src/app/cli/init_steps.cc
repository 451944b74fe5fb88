#include "cli/init_steps.h"

#include <filesystem>
#include <fstream>
#include <iostream>

#include "base/duration.h"
#include "base/escape.h"
#include "base/list_text.h"
#include "base/text_encoding.h"
#include "base/words.h"
#include "cli/output.h"
#include "init/cluster_watch.h"
#include "init/values_merge.h"
#include "init/yaml_files.h"
#include "net/output_file.h"
#include "net/text_file.h"

namespace gantry::cli {
namespace {

std::string watch_text(const InitOptions& options) {
  return duration_text(std::chrono::duration<double>(options.watch).count());
}

std::vector<init::TriggerEdit> trigger_edits(const InitOptions& options, const init::ClusterAccess& access) {
  const init::Request& request = options.request;
  std::vector<init::TriggerEdit> edits;
  const auto add = [&](init::TriggerEdit edit) {
    if (options.given.contains(edit.flag)) edits.push_back(std::move(edit));
  };
  const auto add_option = [&](const char* flag, const char* option, const auto& value) {
    add({flag, {"metadata", option}, fmt::format("{}", value)});
  };
  add_option("--target-delay", "targetDelaySeconds", static_cast<double>(request.target_delay_ms.value_or(0)) / 1'000);
  add_option("--capacity", "replicaCapacity", request.capacity.value_or(0));
  add_option("--consumers-per-replica", "consumersPerReplica", request.consumers_per_replica.value_or(1));
  add_option("--scaler-address", "scalerAddress", request.scaler_address);
  add({"--offset-reset-policy", {"metadata", "offsetResetPolicy"}, request.offset_reset_policy, "latest", "kafka"});
  const bool is_cluster_wide = request.is_cluster_authentication;
  const char* flag = is_cluster_wide ? "--cluster-trigger-authentication" : "--trigger-authentication";
  add({flag, {"authenticationRef", "name"}, request.authentication});
  add({flag,
       {"authenticationRef", "kind"},
       is_cluster_wide ? "ClusterTriggerAuthentication" : "TriggerAuthentication",
       "TriggerAuthentication"});
  // With --all, these say how to read all groups, and a trigger may have a login of its own.
  if (options.all) return edits;
  add_option("--in-cluster-address", options.kafka.selected() ? "bootstrapServers" : "nameServers", access.addresses);
  add_option("--credentials", "credentials", access.credentials);
  add_option("--tls", "tls", "enable");
  return edits;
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
  const bool lacks_input = name == "-" && std::cin.peek() == std::char_traits<char>::eof();
  auto inventory = init::read_inventory(name == "-" ? std::cin : file);
  if (inventory) return inventory;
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
          .replaces_values = !options.all,
          .edits = trigger_edits(options, access),
          .named_groups = {options.groups.begin(), options.groups.end()},
          .excluded_groups = {options.excluded_groups.begin(), options.excluded_groups.end()}};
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
    const int per_replica = init::consumers_per_replica(request, group->facts);
    names.insert(group->facts.group);
    watches.emplace_back(std::move(group->facts), per_replica, request.replicas);
  }
  print_error(escape_line(
      fmt::format("watching group{} {} for {}", names.size() > 1 ? "s" : "", list_text(names), watch_text(options))));
  std::vector<Result<void>> results = init::watch_groups(cluster, watches, options.watch);
  for (std::size_t i = 0; i < watches.size(); ++i) {
    groups[i].second->measured = watches[i].measurements();
    groups[i].second->facts = std::move(watches[i]).take_facts();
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
    text += measured.commit_interval_s
                ? fmt::format(", a commit {}every {} s", measured.may_commit_sooner ? "at least " : "",
                              *measured.commit_interval_s)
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
  const auto existing = std::filesystem::is_regular_file(path, missing)
                            ? net::read_text_file(path).transform(decode_text)
                            : std::string();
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
  const ConnectionOptions& connection = options.connection;
  const KafkaOptions& kafka = options.kafka;
  std::vector<std::string> inputs{
      options.workloads_file,      options.hpa_file,    options.scaled_object_file, connection.ca_file,
      connection.certificate_file, connection.key_file, kafka.command_config,       kafka.password_file,
      kafka.key_password_file,     kafka.oauth_ca_file, kafka.keytab_file,          kafka.kerberos_config_file,
      kafka.settings.token_file};
  inputs.append_range(options.prometheus.login.files());
  return net::write_output_file(options.values_file, text, inputs);
}

Result<void> print_manifests(const std::string& text) {
  print(text);
  if (std::ferror(stdout) != 0) return fail(Errc::unavailable, "cannot write the manifest to standard output");
  return {};
}

}  // namespace gantry::cli
