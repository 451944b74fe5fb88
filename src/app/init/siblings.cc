#include "init/siblings.h"

#include <algorithm>
#include <ranges>

namespace gantry::init {

ClientProcess process_of_client(std::string_view client_id) {
  const std::size_t host_end = std::min(client_id.find('@'), client_id.size());
  ClientProcess process{std::string(client_id.substr(0, host_end)), ""};
  // Older versions of rocketmq-spring put the name servers before the PID.
  for (const auto field : std::views::split(client_id.substr(host_end), '@')) {
    const std::string_view text(field.begin(), field.end());
    const std::string_view digits = text.substr(0, text.find('#'));
    if (digits.empty() || digits.find_first_not_of("0123456789") != std::string_view::npos) continue;
    process.pid = digits;
    break;
  }
  return process;
}

std::vector<Sibling> find_siblings(const GroupProcesses& all, const std::set<std::string>& groups) {
  std::map<std::string, std::set<std::string>> own_pids;  // by host
  for (const auto& [group, processes] : all) {
    if (!groups.contains(group)) continue;
    for (const ClientProcess& process : processes) own_pids[process.host].insert(process.pid);
  }
  const auto is_own = [&](const ClientProcess& process) {
    const auto host = own_pids.find(process.host);
    return !process.pid.empty() && host != own_pids.end() && host->second.contains(process.pid);
  };
  const auto may_be_own = [&](const ClientProcess& process) {
    const auto host = own_pids.find(process.host);
    return is_own(process) || (host != own_pids.end() && (process.pid.empty() || host->second.contains("")));
  };
  std::vector<Sibling> siblings;
  for (const auto& [group, processes] : all) {
    if (groups.contains(group) || processes.empty()) continue;
    if (std::ranges::all_of(processes, is_own)) {
      siblings.push_back({group, ""});
    } else if (std::ranges::any_of(processes, is_own)) {
      siblings.push_back({group, "it also has members in other processes"});
    } else if (std::ranges::all_of(processes, may_be_own)) {
      siblings.push_back({group, "it runs on the same hosts, but its process is unknown"});
    }
  }
  return siblings;
}

}  // namespace gantry::init
