#include "init/siblings.h"

#include <algorithm>

#include "queueing/client_id.h"

namespace gantry::init {

GroupProcesses processes_of(const GroupMembers& groups) {
  GroupProcesses all;
  for (const auto& [group, members] : groups) {
    for (const Member& member : members) all[group].insert(member.process);
  }
  return all;
}

ClientProcess process_of_client(std::string_view client_id) {
  return {queueing::host_of_client(queueing::shown_client_id(client_id)), queueing::pid_of_client(client_id)};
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
