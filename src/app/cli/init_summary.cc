#include "cli/init_summary.h"

#include <filesystem>
#include <ranges>

#include "base/list_text.h"
#include "cli/installed_scaler.h"

namespace gantry::cli {
namespace {

constexpr const char* kRepeatedFlags[] = {"--exclude-group", "--max-replicas", "--offset-reset-policy",
                                          "--target-delay"};

std::string given_text(const InitOptions& options, const std::string& flag) {
  const auto found = options.given.find(flag);
  return found == options.given.end() ? "" : found->second;
}

}  // namespace

std::string next_command(const InitOptions& options, const init::Inventory& inventory, bool is_in_scaler,
                         const init::NextStep& step) {
  std::string input = step.input;
  std::string arguments = step.arguments;
  std::error_code missing;
  if (step.reads_workloads && std::filesystem::is_regular_file(options.workloads_file, missing)) {
    arguments += given_text(options, "--workloads");
  } else if (step.reads_workloads) {
    const bool has_rollouts =
        std::ranges::contains(std::views::keys(inventory.workloads), "Rollout", &init::ObjectId::kind);
    input = fmt::format("kubectl get {}{} -A -o json", init::kInventoryKinds, has_rollouts ? ",rollouts" : "");
    arguments += " --workloads -";
  }
  for (const char* flag : kRepeatedFlags) arguments += step.repeats_options ? given_text(options, flag) : "";
  arguments += given_text(options, "--watch");
  if (step.arguments.starts_with("--all")) arguments += given_text(options, "--output-dir");
  return fmt::format("{}{}{} init{} {}", input, input.empty() ? "" : " | ",
                     is_in_scaler ? exec_in_scaler(options.request.scaler_address) : "gantry",
                     options.connection_arguments, arguments);
}

std::string InitSummary::step_line(const init::NextStep& step) const {
  return fmt::format("  Next{}{}: {}", step.condition.empty() ? "" : ", ", step.condition,
                     next_command(options_, inventory_, is_in_scaler_, step));
}

void InitSummary::add_finding(std::string line, const init::NextStep& step) {
  findings_.push_back(std::move(line));
  if (!step.arguments.empty()) findings_.push_back(step_line(step));
}

std::vector<std::string> InitSummary::lines() const {
  std::vector<std::string> all = objects_;
  all.append_range(findings_);
  for (const auto& [flag, ids] : unapplied_) {
    const auto names = ids | std::views::transform([](const init::ObjectId& id) { return init::to_string(id); }) |
                       std::ranges::to<std::vector>();
    all.push_back(fmt::format("{} is not applied to the existing objects of {}", flag, list_text(names)));
    const std::string given = given_text(options_, flag);
    init::NextStep step =
        init::step_for_workload(ids.front(), options_.connection_arguments.contains(given) ? "" : given);
    step.condition = "for one workload at a time";
    step.repeats_options = false;
    all.push_back(step_line(step));
  }
  return all;
}

}  // namespace gantry::cli
