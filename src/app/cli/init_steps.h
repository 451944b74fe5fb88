// The steps that `gantry init` and `gantry init --all` share.
#pragma once

#include "cli/init_run.h"
#include "init/discovery/adoption.h"

namespace gantry::cli {

// Reads --workloads.
Result<init::Inventory> read_workloads(const InitOptions& options);

// Those that --namespace allows. The list is never empty.
std::vector<std::string> workload_namespaces(const InitOptions& options, const init::Inventory& inventory);

// `access` is what connecting has returned.
init::AdoptionRules adoption_rules(const InitOptions& options, const init::ClusterAccess& access,
                                   const std::set<std::string>& broker_addresses);

// Adds the measurements of --watch to each group. Returns one result for each; it fails if the group broadcasts.
std::vector<Result<void>> watch_groups(const InitOptions& options, init::LiveCluster& cluster,
                                       const std::vector<std::pair<const init::Request*, init::WatchedGroup*>>& groups);

// One line for each group, with what the watch has measured.
std::vector<std::string> watch_notes(const InitOptions& options, const init::Workload& workload);

// The text for --values, merged with what that file has already. It may append to `warnings`.
Result<std::string> values_text(const InitOptions& options, const init::Request& request,
                                const init::Workload& workload, const init::WorkloadProposal& proposal,
                                std::vector<std::string>& warnings);
Result<void> write_values(const InitOptions& options, const std::string& text);

Result<void> print_manifests(const std::string& text);

}  // namespace gantry::cli
