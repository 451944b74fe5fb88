// Finds the other consumer groups that a group's processes run. Pure.
//
// A workload that is scaled by one of its groups alone would leave the messages of the others waiting.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace gantry::init {

struct ClientProcess {
  std::string host;
  std::string pid;  // empty: the client does not report it

  auto operator<=>(const ClientProcess&) const = default;
};

// The processes of each group that has members.
using GroupProcesses = std::map<std::string, std::set<ClientProcess>>;

struct Member {
  ClientProcess process;
  std::string client_id;  // It can hold a secret, so it is never printed.
};

using GroupMembers = std::map<std::string, std::vector<Member>>;

GroupProcesses processes_of(const GroupMembers& groups);

// Reads the client IDs of RocketMQ's clients, such as HOST@PID#TIME and HOST@PID@INDEX@TIME.
ClientProcess process_of_client(std::string_view client_id);

struct Sibling {
  std::string group;
  std::string doubt;  // why it may belong to another workload; empty: it runs in these processes and no others

  bool operator==(const Sibling&) const = default;
};

// The groups, other than `groups`, that share a process with one of them, or may do so.
std::vector<Sibling> find_siblings(const GroupProcesses& all, const std::set<std::string>& groups);

}  // namespace gantry::init
